// @test {"needs": []}

/** Runs "Salvage the data" on three members with TLS and authentication, except for the backup at its end. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../harness/until.ts';
import { Section } from '../machines/manual.ts';
import { linesOf } from './console-lines.ts';
import { loopbackMachines } from './loopback-machines.ts';

const PAGE = 'docs/guides/members.md';
const CLUSTER_ID = /\b[0-9a-f]{16}\b/;

test("a salvage ends with three voters that have the salvaged member's keys", async () => {
  await using machines = await loopbackMachines();
  const { shell } = machines;
  await machines.follow(linesOf('docs/guides/deploy-on-machines.md', 'Create the cluster'));
  // m1 may be a follower that lacks the key. It has applied the key once it has served a linearizable read.
  await machines.follow([
    { text: 'quorate get greeting --endpoints https://10.0.0.1:2379 --timeout 1m', shown: ['hello'] },
  ]);

  const guide = new Section(PAGE, 'Salvage the data');
  for (const n of [1, 2, 3]) await machines.followOn(n, guide.step(1));
  const restore = guide.step(3).map((line) => ({ ...line, text: `${line.text} 2>&1 | tee restore.out` }));
  const checkSpace = new Section(PAGE, 'Check the free space').lines();
  await machines.followOn(1, [...guide.step(2), ...restore, ...guide.step(4), ...checkSpace, ...guide.step(5)]);
  for (const n of [2, 3]) await machines.followOn(n, new Section(PAGE, 'Start an empty member').lines());
  await machines.follow(guide.step(7));

  const [clusterId] = CLUSTER_ID.exec(await shell.run('cat m1/restore.out'))!;
  const [countVoters, findCluster] = guide.step(9);
  await machines.follow([countVoters!]);
  // A follower may have to catch up before all are healthy.
  await until('the new cluster to be healthy', () => shell.run(findCluster!.text.replace(CLUSTER_ID, clusterId)), {
    retryOnError: true,
  });
  assert.equal(await shell.run('quorate get greeting --timeout 1m'), 'hello');
});
