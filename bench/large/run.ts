/** Runs large loads against one system in sequence. A failed load is recorded and does not stop the run. */
import type { RunningCluster, System } from '../etcd/member-process.ts';
import type { Figure, Load, Outcome } from './load.ts';
import { fill } from './loads/fill.ts';
import { assertAllRun } from './members.ts';
import { textOf } from './table.ts';

/** Prints each result immediately, because a load may take an hour. */
export async function runLoads(system: System, loads: readonly Load[], scale: number): Promise<Map<Load, Outcome>> {
  const outcomes = new Map<Load, Outcome>();
  let cluster: RunningCluster | null = null;
  let hasKeys = false;
  for (const load of loads) {
    console.log(`${system.name}, ${titleOf(load, scale)}`);
    let outcome: Outcome;
    try {
      if (cluster === null || load.startsWith === 'nothing' || !hasKeys) {
        await cluster?.stop();
        cluster = null;
        cluster = await system.start(load.members);
        if (load.startsWith === 'keys') await fill.run(cluster, sizeOf(fill, scale), () => {});
        hasKeys = load === fill || load.startsWith === 'keys';
      }
      outcome = await runLoad(load, cluster, sizeOf(load, scale));
    } catch (error) {
      outcome = { figures: [], failure: `cluster setup failed: ${(error as Error).message}` };
    }
    for (const figure of outcome.figures) console.log(`  ${figure.what}: ${textOf(figure)}`);
    if (outcome.failure !== null) console.log(`  failed: ${outcome.failure}`);
    outcomes.set(load, outcome);
    // A failure could distort the next load, so force a new cluster.
    if (outcome.failure !== null) hasKeys = false;
  }
  await cluster?.stop();
  return outcomes;
}

export async function runLoad(load: Load, cluster: RunningCluster, size: number): Promise<Outcome> {
  const figures: Figure[] = [];
  try {
    await load.run(cluster, size, (what, value, unit) => figures.push({ what, value, unit }));
    assertAllRun(cluster.members);
    return { figures, failure: null };
  } catch (error) {
    return { figures, failure: reasonOf(error as Error, cluster) };
  }
}

/** The reason why a load failed. If a member has exited, the exit is reported instead of the error that it caused. */
function reasonOf(error: Error, { members }: RunningCluster): string {
  try {
    assertAllRun(members);
    return error.message;
  } catch (ended) {
    return (ended as Error).message;
  }
}

export function titleOf(load: Load, scale: number): string {
  return `${load.name}: ${load.describe(sizeOf(load, scale))}`;
}

function sizeOf({ size }: Load, scale: number): number {
  return Math.max(1, Math.round(size * scale));
}
