/** Tests the image's behavior before any Quorate code runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import { useNamespace } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

/** Blocks the main program at startup, as a busy node can. Other programs in the container still run. */
const stuck = "--import=data:text/javascript,while(process.argv[1]?.endsWith('main.js'));";

test('a pod stops on SIGTERM while its program is still starting', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, environment } = cluster;
  const env = [{ name: 'NODE_OPTIONS', value: stuck }];
  // A new namespace rejects pods until its ServiceAccount exists.
  await eventually('the pod to be taken', 60_000, () =>
    kubectl.apply(restrictedPod({ name: 'stuck' }, { image: environment.image, args: ['node'], env }, {})),
  );
  const pod = async () => (await kubectl.get('pod', 'stuck'))!.status.containerStatuses?.[0]?.state;
  await eventually('the pod to run', 60_000, async () => (await pod())?.running);
  // The kubelet sends this signal first. If it were ignored, the pod would run until it is killed after the grace
  // period.
  const signalled = kubectl.run(['exec', 'stuck', '--', 'node', '-e', "process.kill(1, 'SIGTERM')"]);
  // The exit of process 1 may also kill the command that sent the signal.
  await signalled.catch((error: unknown) => assert.match(String(error), /exit code 137/));
  const ended = await eventually('the pod to end', 60_000, async () => (await pod())?.terminated);
  assert.equal(ended.exitCode, 143);
});
