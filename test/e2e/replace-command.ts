/** Runs `kubectl quorate replace` on the RaftCluster under test. */
import path from 'node:path';
import { Program } from '../cli/testing/program.ts';
import { changeSpec, type RaftClusterUnderTest, untilCluster } from './raft-cluster.ts';

const MAIN = path.join(import.meta.dirname, '../../kubectl/main.ts');

export function replace({ environment, kubectl, name }: RaftClusterUnderTest, ...args: readonly string[]): Program {
  return new Program(MAIN, ['replace', name, ...args, '--context', environment.context, '-n', kubectl.namespace]);
}

/** The command refuses to start until the operator has observed the latest spec. */
export async function changeAndObserve(cluster: RaftClusterUnderTest, spec: object): Promise<void> {
  await changeSpec(cluster, spec);
  await untilCluster(
    cluster,
    'to be observed',
    ({ metadata, status }) => status.observedGeneration === metadata.generation,
  );
}
