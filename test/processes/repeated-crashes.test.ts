// @test {"releaseOnly": true}

/** Repeats the faults of crash-recovery.test.ts. */
import { loseAndRegain, testUnderLoad } from './loaded-cluster.ts';

const ROUNDS = 5;

testUnderLoad('repeated leader crashes lose no acknowledged write and cause no stale read', async (cluster, load) => {
  for (let round = 0; round < ROUNDS; round++) {
    await load.untilMoreWrites();
    await loseAndRegain(cluster, load, await cluster.leader());
  }
  await load.verify();
});

testUnderLoad('acknowledged writes survive three simultaneous crashes of all members', async (cluster, load) => {
  for (let round = 0; round < 3; round++) {
    await load.untilMoreWrites();
    await Promise.all(cluster.members.map((member) => cluster.kill(member)));
    for (const member of cluster.members) cluster.restart(member);
    await cluster.settled();
  }
  await load.untilMoreWrites();
  await load.verify();
});
