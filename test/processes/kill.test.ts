/** Tests members that are killed (`kill -9`) or frozen under load. */
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from './load.ts';

const ROUNDS = 5;

// Each test leaves all members running, so the tests share one cluster. Starting members takes most of the time.
let cluster: LocalCluster;
let load: Load;
let loads = 0;

before(async () => {
  cluster = await LocalCluster.form(3);
});
after(() => cluster?.remove());

beforeEach(() => {
  load = new Load(cluster.client(), `load-${++loads}/`);
});
afterEach(async () => {
  // A failed test may have left a member dead or frozen, which would fail the next test.
  for (const member of cluster.members) if (!member.process.kill('SIGCONT')) cluster.restart(member);
  await load.stop();
});

/** Kills a member, checks that writes continue, and waits until it is back. */
async function loseAndRegain(member: Member): Promise<void> {
  await cluster.kill(member);
  await load.untilMoreWrites();
  cluster.restart(member);
  await load.lightUntil(cluster.reportedStatusOf(member));
  await cluster.settled();
}

test('repeated leader crashes lose no acknowledged write and cause no stale read', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    await load.untilMoreWrites();
    await loseAndRegain(await cluster.leader());
  }
  await load.verify();
});

test('each member is killed in turn, including the leader', async () => {
  for (const member of cluster.members) {
    await load.untilMoreWrites();
    await loseAndRegain(member);
  }
  await load.verify();
});

test('acknowledged writes survive three simultaneous crashes of all members', async () => {
  for (let round = 0; round < 3; round++) {
    await load.untilMoreWrites();
    await Promise.all(cluster.members.map((member) => cluster.kill(member)));
    for (const member of cluster.members) cluster.restart(member);
    await cluster.settled();
  }
  await load.untilMoreWrites();
  await load.verify();
});

test('the cluster continues while the leader is frozen, and it resumes as a follower', async () => {
  for (let round = 0; round < 2; round++) {
    await load.untilMoreWrites();
    const leader = await cluster.leader();
    leader.process.kill('SIGSTOP');
    const next = await cluster.leader(cluster.members.filter((member) => member !== leader));
    await load.untilMoreWrites();
    leader.process.kill('SIGCONT');
    await cluster.settled();
    await until('the one that stood still to know the term of those that went on', async () => {
      const [term, newer] = [
        (await cluster.reportedStatusOf(leader)).term,
        (await cluster.reportedStatusOf(next)).term,
      ];
      return term === newer ? true : null;
    });
  }
  await load.verify();
});
