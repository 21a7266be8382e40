/** Tests members that are killed (`kill -9`) or frozen under load. */
import { until } from '../harness/until.ts';
import { loseAndRegain, testUnderLoad } from './loaded-cluster.ts';

testUnderLoad('each member is killed in turn, including the leader', async (cluster, load) => {
  for (const member of cluster.members) {
    await load.untilMoreWrites();
    await loseAndRegain(cluster, load, member);
  }
  await load.verify();
});

testUnderLoad(
  'the cluster continues while the leader is frozen, and it resumes as a follower',
  async (cluster, load) => {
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
  },
);
