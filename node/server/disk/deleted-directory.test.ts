import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { until } from '../../../test/harness/until.ts';
import { MemoryEngine } from '../../store/testing/memory-engine.ts';
import { startTestCluster } from '../testing/test-cluster.ts';

async function setUp(t: TestContext) {
  const { member } = (await startTestCluster(t, 1)).machines[0]!;
  const deleteDirectory = (): void => void t.mock.getter(member.replica!.space, 'isDirectoryDeleted', () => true);
  return { member, deleteDirectory };
}

test('a member without its directory reports that in its status', async (t) => {
  const { member, deleteDirectory } = await setUp(t);
  assert.partialDeepStrictEqual(await member.status(), { isDirectoryDeleted: false });
  deleteDirectory();
  assert.partialDeepStrictEqual(await member.status(), { isDirectoryDeleted: true });
});

test('a member without its directory refuses to defragment', async (t) => {
  const { member, deleteDirectory } = await setUp(t);
  deleteDirectory();
  await assert.rejects(member.defragment(), { code: 'not_ready', message: /directory was deleted/ });
});

test('a member without its directory does not offer to take over from a slow leader', async (t) => {
  const { member, deleteDirectory } = await setUp(t);
  const { handover } = member.replica!;
  await until(() => handover.reportHealth(0) !== null);
  deleteDirectory();
  assert.equal(handover.reportHealth(0), null);
});

test('a member without its directory stops although it cannot flush', async (t) => {
  const { member, deleteDirectory } = await setUp(t);
  deleteDirectory();
  t.mock.method(MemoryEngine.prototype, 'flush', () => Promise.reject(new Error('No such file or directory')));
  await assert.doesNotReject(member.replica!.halt());
});

test('a member without its directory runs no housekeeping that would create files', async (t) => {
  const { member, deleteDirectory } = await setUp(t);
  const { space, state, truncator } = member.replica!;
  deleteDirectory();
  const rounds = t.mock.method(space, 'tick');
  const [truncation, housekeeping] = [t.mock.method(truncator, 'tick'), t.mock.method(state, 'runHousekeeping')];
  await until(() => rounds.mock.callCount() > 0);
  assert.deepEqual([truncation.mock.callCount(), housekeeping.mock.callCount()], [0, 0]);
});
