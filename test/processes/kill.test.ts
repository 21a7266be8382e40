/** Tests members that die at once (kill -9), or stand still, under load. */
import { after, afterEach, before, beforeEach, test } from 'node:test';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { Load } from './load.ts';

const ROUNDS = 5;

// Each test leaves all members running, so one cluster serves them all: members take most of their time to start.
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
  // A test that has failed may have left a member dead or standing still, and the next would fail for that alone.
  for (const member of cluster.members) if (!member.process.kill('SIGCONT')) cluster.restart(member);
  await load.stop();
});

/** Kills a member, sees that writes go on without it, and waits until it is back. */
async function loseAndRegain(member: Member): Promise<void> {
  await cluster.kill(member);
  await load.untilMoreWrites();
  cluster.restart(member);
  await load.lightUntil(cluster.answerOf(member));
  await cluster.settled();
}

test('the leader dies again and again: nothing acknowledged is lost, reads never go back', async () => {
  for (let round = 0; round < ROUNDS; round++) {
    await load.untilMoreWrites();
    await loseAndRegain(await cluster.leader());
  }
  await load.verify();
});

test('each member dies in turn, the leader among them', async () => {
  for (const member of cluster.members) {
    await load.untilMoreWrites();
    await loseAndRegain(member);
  }
  await load.verify();
});

test('all members die at the same moment, three times: what was acknowledged is there after each', async () => {
  for (let round = 0; round < 3; round++) {
    await load.untilMoreWrites();
    await Promise.all(cluster.members.map((member) => cluster.kill(member)));
    for (const member of cluster.members) cluster.restart(member);
    await cluster.settled();
  }
  await load.untilMoreWrites();
  await load.verify();
});

test('the leader stands still, as while its disk stalls: the others go on without it, and it follows when it wakes', async () => {
  for (let round = 0; round < 2; round++) {
    await load.untilMoreWrites();
    const leader = await cluster.leader();
    leader.process.kill('SIGSTOP');
    const next = await cluster.leader(cluster.members.filter((member) => member !== leader));
    await load.untilMoreWrites();
    leader.process.kill('SIGCONT');
    await cluster.settled();
    await until('the one that stood still to know the term of those that went on', async () => {
      const [term, newer] = [(await cluster.answerOf(leader)).term, (await cluster.answerOf(next)).term];
      return term === newer ? true : null;
    });
  }
  await load.verify();
});
