/** Runs etcd's robustness tests against Quorate. */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { EtcdTests } from './etcd-tests.ts';
import { faultsOf } from './faults.ts';
import { runPhase } from './phase.ts';
import { quorate } from './stores.ts';

let directory: string;
let tests: EtcdTests;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-robustness-'));
  tests = await EtcdTests.build(directory);
});

after(async () => {
  await rm(directory, { recursive: true, force: true });
});

test("client histories match etcd's model while the leader is killed", async () => {
  const { strike } = faultsOf('Quorate').get('leader-killed')!;
  const history = join(directory, 'killed');
  const phase = { store: quorate(), profile: 'EtcdTrafficDeleteLeases', strike, revisions: 100, directory: history };
  const { outcome, reason } = await runPhase(tests, phase);
  assert.equal(outcome, 'passed', reason);
});
