/** Starts etcd on one copy of a seed's state and Quorate on another, and judges the difference. */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { claimedCauses } from './causes.ts';
import { recordHistory } from './histories.ts';
import { judge, type Outcome, secondOpinionState, type Violation } from './judge.ts';
import { layOut } from './lay-out.ts';
import { observe, type Program } from './observe.ts';
import { Site } from './site.ts';
import { describeState, generateState, type State } from './state.ts';

export type Verdict = {
  readonly violations: readonly Violation[];
  /** The state, both outcomes and the violations, for a person. */
  readonly report: string;
};

/**
 * Seeds with the same history must not run concurrently in one directory.
 *
 * @param directory keeps the histories and etcd's outcomes for later runs, and the files and logs of a failed seed
 * @param cli the entry point of `quorate`
 */
export async function checkSeed(seed: number, directory: string, cli: string): Promise<Verdict> {
  const state = generateState(seed);
  const site = new Site(state.history, 1 + (sha256(directory)[0]! % 254));
  const recorded = join(directory, state.history);
  await recordHistory(site, recorded);
  const files = join(directory, `seed-${seed}`);
  const run = async (name: string, on: State, program: Program): Promise<Outcome> =>
    observe(program, await layOut(on, site, recorded, join(files, name)), site);
  const caches: string[] = [];
  const askEtcd = async (name: string, on: State): Promise<Outcome> => {
    const cache = join(recorded, 'outcomes', `${sha256(JSON.stringify(on)).toString('hex')}.json`);
    caches.push(cache);
    if (existsSync(cache)) return JSON.parse(await readFile(cache, 'utf8'));
    const outcome = await run(name, on, { command: ['etcd'], isBusy: () => false, isFinal: () => true });
    await mkdir(dirname(cache), { recursive: true });
    await writeFile(cache, JSON.stringify(outcome));
    return outcome;
  };

  const etcd = await askEtcd('etcd', state);
  const quorate = await run('quorate', state, {
    command: [process.execPath, cli, 'etcd'],
    isBusy: ({ message }) => claimedCauses(message).length === 0,
    isFinal: (outcome) => {
      const kinds = judge(state, etcd, outcome).map(({ kind }) => kind);
      const hasEnded = outcome.every(({ status }) => status !== 'Waiting') && !kinds.includes('ReadOnly');
      return kinds.length === 0 || hasEnded || kinds.includes('TwoSides') || kinds.includes('WrongData');
    },
  });
  const differs = judge(state, etcd, quorate).some(({ kind }) => kind === 'WrongData');
  const secondState = differs ? secondOpinionState(state, quorate) : null;
  const violations = judge(state, secondState === null ? etcd : await askEtcd('etcd-again', secondState), quorate);
  // After a failure, the next run asks etcd again, so that its logs exist and a disturbed run does not persist.
  for (const path of violations.length === 0 ? [files] : caches) await rm(path, { recursive: true });
  const lines = [
    `seed ${seed} ${violations.length === 0 ? 'passed' : 'FAILED'}: ${describeState(state)}`,
    `etcd: ${describeOutcome(etcd)}. Quorate: ${describeOutcome(quorate)}`,
    ...(secondState === null ? [] : [`compared with etcd on ${describeState(secondState)}`]),
    ...violations.map(({ kind, text }) => `${kind}: ${text}`),
    ...(violations.length === 0 ? [] : [`logs and data: ${files}`]),
  ];
  return { violations, report: lines.join('\n  ') };
}

function describeOutcome(outcome: Outcome): string {
  const sorted = outcome.toSorted((a, b) => a.number - b.number);
  return sorted.map(({ number, status }) => `m${number} ${status.toLowerCase()}`).join(', ');
}

function sha256(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
