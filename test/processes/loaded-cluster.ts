/** Three members under load, which the tests of a file share, because starting members takes most of the time. */
import { after, before, test } from 'node:test';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { Load } from './load.ts';

let shared: LocalCluster;
let loads = 0;

before(async () => {
  shared = await LocalCluster.form(3);
});
after(() => shared?.remove());

export function testUnderLoad(name: string, run: (cluster: LocalCluster, load: Load) => Promise<void>): void {
  test(name, async (t) => {
    const load = new Load(shared.client(), `load-${++loads}/`);
    t.after(async () => {
      // A failed test may have left a member dead or frozen, which would fail the next test.
      for (const member of shared.members) if (!member.process.kill('SIGCONT')) shared.restart(member);
      await load.stop();
    });
    await run(shared, load);
  });
}

/** Kills a member, checks that writes continue, and waits until it is back. */
export async function loseAndRegain(cluster: LocalCluster, load: Load, member: Member): Promise<void> {
  await cluster.kill(member);
  await load.untilMoreWrites();
  cluster.restart(member);
  await load.lightUntil(cluster.reportedStatusOf(member));
  await cluster.settled();
}
