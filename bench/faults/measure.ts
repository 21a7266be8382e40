/** Compares what clients of Quorate and etcd get while one of three members has a fault that never ends. */

import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { etcdVersion } from '../etcd/version.ts';
import { markdownTable } from '../markdown-table.ts';
import { lastReleaseProgram, shippedProgram } from '../program.ts';
import { describeRounds } from './describe-rounds.ts';
import { FAULTS } from './faults.ts';
import type { Outcome, Run } from './run.ts';
import { runIsolated } from './run-isolated.ts';

export function parseFaults(text: string): string[] {
  const names = text.split(',');
  if (names.every((name) => Object.hasOwn(FAULTS, name))) return names;
  throw new InvalidArgumentError(`The faults are ${Object.keys(FAULTS).join(', ')}.`);
}

export async function measureFaults(
  durationMs: number,
  rounds: number,
  baseline: 'etcd' | 'last release',
  faults: readonly string[] = Object.keys(FAULTS),
): Promise<void> {
  const servers = [
    [process.execPath, shippedProgram(), 'etcd'],
    baseline === 'etcd' ? ['etcd'] : [process.execPath, await lastReleaseProgram(), 'etcd'],
  ];
  const rows: string[][] = [];
  for (const fault of faults) {
    const runs = (['leader', 'follower'] as const).flatMap((role) =>
      servers.map((server) => ({ server, role, fault, durationMs })),
    );
    // The load is light, so the four clusters of a row can run at once, and meet the same noise from the machine.
    const batches = FAULTS[fault]!.runsAlone ? runs.map((run) => [run]) : [runs];
    const outcomes = new Map(runs.map((run): [typeof run, Outcome[]] => [run, []]));
    for (let round = 0; round < rounds; round++) {
      for (const batch of batches)
        await Promise.all(batch.map(async (run) => outcomes.get(run)!.push(await measureOutcome(run))));
    }
    const cells = [...outcomes.values()].map(describeRounds);
    console.error(`${fault}: ${cells.join(' | ')}`);
    rows.push([`\`${fault}\`: ${FAULTS[fault]!.description}`, ...cells]);
  }
  console.log(`Share of the clients' rate in the last ${durationMs / 2000} s, and the leader at the end:\n`);
  const other = baseline === 'etcd' ? `etcd ${etcdVersion()}` : baseline;
  console.log(markdownTable(['Fault', 'On the leader: Quorate', other, 'On a follower: Quorate', other], rows));
}

async function measureOutcome(run: Omit<Run, 'directory'>): Promise<Outcome> {
  return JSON.parse(await runIsolated(join(import.meta.dirname, 'run.ts'), run)) as Outcome;
}
