/**
 * `npm run bench -- large`: runs loads large enough to stall a cluster, and optionally compares the results with etcd.
 */
import { isInstalled } from '../../tools/run-command.ts';
import { etcd } from '../etcd/etcd.ts';
import type { System } from '../etcd/member-process.ts';
import { quorate } from '../etcd/quorate.ts';
import { etcdVersion } from '../etcd/version.ts';
import type { Load, Outcome } from './load.ts';
import { runLoads, titleOf } from './run.ts';
import { medianOutcome, table } from './table.ts';

/** @param scale the fraction of the full size, which is ten million keys */
export async function measureLarge(
  loads: readonly Load[],
  scale: number,
  rounds: number,
  compareWithEtcd: boolean,
): Promise<void> {
  if (compareWithEtcd) {
    if (!isInstalled('etcd')) {
      console.error('bench large: etcd is not on PATH');
      process.exit(2);
    }
    console.log(`etcd ${etcdVersion()}`);
  }
  const systems = compareWithEtcd ? [quorate, etcd] : [quorate];
  const runs: { system: System; outcomes: Map<Load, Outcome> }[] = [];
  for (let round = 0; round < rounds; round++) {
    for (const system of round % 2 === 0 ? systems : systems.toReversed()) {
      runs.push({ system, outcomes: await runLoads(system, loads, scale) });
    }
  }
  const outcomeOf = (system: System, load: Load): Outcome =>
    medianOutcome(runs.filter((run) => run.system === system).map(({ outcomes }) => outcomes.get(load)!));
  const rows = loads.map((load) => ({
    load: titleOf(load, scale),
    quorate: outcomeOf(quorate, load),
    etcd: compareWithEtcd ? outcomeOf(etcd, load) : null,
  }));
  console.log(`\n${table(rows)}`);
  if (rows.some((row) => row.quorate.failure ?? row.etcd?.failure)) process.exitCode = 1;
}
