/** Tests what the image does before a line of ours runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import { useNamespace } from './raft-cluster.ts';
import { restrictedPod } from './restricted-pod.ts';

/** Keeps the program from getting any further, as happens for a while on a busy node; programs beside it do run. */
const stuck = "--import=data:text/javascript,while(process.argv[1]?.endsWith('main.js'));";

test('a pod that is told to stop while its program is still starting stops', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl, environment } = cluster;
  const env = [{ name: 'NODE_OPTIONS', value: stuck }];
  // A namespace has no ServiceAccount in its first moments, and takes no pod until then.
  await eventually('the pod to be taken', 60_000, () =>
    kubectl.apply(restrictedPod({ name: 'stuck' }, { image: environment.image, args: ['node'], env }, {})),
  );
  const pod = async () => (await kubectl.get('pod', 'stuck'))!.status.containerStatuses?.[0]?.state;
  await eventually('the pod to run', 60_000, async () => (await pod())?.running);
  // The signal is the first thing that the kubelet sends. If it were not heeded, nothing would end the pod but the kill
  // after its grace period.
  const signalled = kubectl.run(['exec', 'stuck', '--', 'node', '-e', "process.kill(1, 'SIGTERM')"]);
  // The end of process 1 may also end the command that has brought it about.
  await signalled.catch((error: unknown) => assert.match(String(error), /exit code 137/));
  const ended = await eventually('the pod to end', 60_000, async () => (await pod())?.terminated);
  assert.equal(ended.exitCode, 143);
});
