/** Compares Quorate and etcd on long and narrow links. */
import { join } from 'node:path';
import { InvalidArgumentError } from 'commander';
import { etcdVersion } from '../etcd/version.ts';
import { runIsolated } from '../faults/run-isolated.ts';
import { markdownTable } from '../markdown-table.ts';
import { shippedProgram } from '../program.ts';
import { CASES, type Results } from './cases.ts';
import type { Run } from './run.ts';

export function parseCases(text: string): string[] {
  const names = text.split(',');
  if (names.every((name) => Object.hasOwn(CASES, name))) return names;
  throw new InvalidArgumentError(`The cases are ${Object.keys(CASES).join(', ')}.`);
}

export async function measureLinks(durationMs: number, names: readonly string[] = Object.keys(CASES)): Promise<void> {
  const rows: string[][] = [];
  for (const name of names) {
    const ours = await measureCase({ quorate: shippedProgram(), name, durationMs });
    const theirs = await measureCase({ quorate: null, name, durationMs });
    for (const [title, value] of Object.entries(ours)) {
      console.error(`${title}: ${value}, ${theirs[title]}`);
      rows.push([`\`${name}\`: ${title}`, value, theirs[title]!]);
    }
  }
  console.log(markdownTable(['Case', 'Quorate', `etcd ${etcdVersion()}`], rows));
}

async function measureCase(run: Omit<Run, 'directory'>): Promise<Results> {
  return JSON.parse(await runIsolated(join(import.meta.dirname, 'run.ts'), run)) as Results;
}
