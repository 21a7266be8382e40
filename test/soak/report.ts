/** Prints the progress and the result of a soak test. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import type { CarelessClient } from './careless/client.ts';
import { type Experience, LONG_GAP_MS } from './checked/client.ts';
import { describeBehavior, type Episode } from './episode.ts';
import type { Finding } from './finding.ts';
import { replayCommand, type SoakOptions } from './options.ts';
import { operations } from './requests/operations.ts';

export type EpisodeResult = {
  readonly episode: Episode;
  readonly clients: readonly CarelessClient[];
  readonly experience: Experience;
  readonly peaksMiB: readonly number[];
  readonly findings: readonly Finding[];
};

const MAX_LINE_CHARACTERS = 600;
const SHAPES_PRINTED = 2;
const GAP_EPISODES_PRINTED = 10;

export class Report {
  readonly #options: SoakOptions;
  readonly #logPath: string;
  readonly #results: Omit<EpisodeResult, 'clients'>[] = [];
  readonly #failures: string[] = [];
  readonly #calledOperations = new Set<string>();
  #carelessCalls = 0;

  constructor(options: SoakOptions, directory: string) {
    this.#options = options;
    this.#logPath = join(directory, 'episodes.log');
  }

  get hasFindings(): boolean {
    return this.#failures.length > 0;
  }

  /** Lines have a timestamp, so that they can be matched with the members' logs. */
  progress(text: string): void {
    console.log(`${new Date().toISOString().slice(11, 19)} ${text}`);
  }

  addFindings(when: string, findings: readonly Finding[]): void {
    if (findings.length === 0) return;
    printIndented(findings.map(({ kind, detail }) => `${kind}: ${detail}`));
    this.#failures.push(`${when}: ${[...new Set(findings.map(({ kind }) => kind))].join(', ')}`);
  }

  addEpisode({ clients, ...result }: EpisodeResult): void {
    const { episode, experience, peaksMiB, findings } = result;
    const names = episode.behaviors.map(({ operation }) => operation.name);
    const title = `episode ${episode.number} from ${episode.sourceAddress}`;
    this.#results.push(result);
    for (const [at, { calls }] of clients.entries()) {
      this.#carelessCalls += calls;
      if (calls > 0) this.#calledOperations.add(names[at]!);
    }
    this.progress(`${title}: ${peaksMiB.join('/')} MiB, ${describeGaps(experience)}; ${names.join(', ')}`);
    const details = clients.flatMap((client) => client.describe(Number.POSITIVE_INFINITY));
    appendFileSync(this.#logPath, `${[title, ...details].join('\n  ')}\n`);
    if (findings.length === 0) return;
    this.addFindings(`episode ${episode.number}`, findings);
    printIndented(clients.flatMap((client) => client.describe(SHAPES_PRINTED)));
    printIndented([`Replay: ${replayCommand(this.#options, episode.number)}`]);
  }

  printSummary(): void {
    const results = this.#results.toSorted(
      (a, b) => b.experience.longestGap.waitedMs - a.experience.longestGap.waitedMs,
    );
    const total = (name: 'calls' | 'longGaps'): number =>
      results.reduce((sum, { experience }) => sum + experience[name], 0);
    const coverage = `${this.#calledOperations.size} of ${operations.length} operations`;
    console.log(`\n${results.length} episodes made ${this.#carelessCalls} calls to ${coverage}.`);
    console.log(`Peak memory: ${Math.max(0, ...results.flatMap(({ peaksMiB }) => peaksMiB))} MiB.`);
    console.log(
      `The well-behaved client made ${total('calls')} calls, with ${total('longGaps')} gaps above ${LONG_GAP_MS} ms.`,
    );
    const slowest = results.filter(({ experience }, at) => at === 0 || experience.longGaps > 0);
    for (const { episode, experience } of slowest.slice(0, GAP_EPISODES_PRINTED)) {
      console.log(`  episode ${episode.number}: ${describeGaps(experience)}`);
      printIndented(episode.behaviors.map(describeBehavior));
    }
    console.log(this.hasFindings ? this.#failures.map((failure) => `FAILED ${failure}`).join('\n') : 'PASSED');
  }
}

function describeGaps({ longGaps, longestGap }: Experience): string {
  return `longest gap ${Math.round(longestGap.waitedMs)} ms (${longestGap.call}), ${longGaps} above ${LONG_GAP_MS} ms`;
}

function printIndented(lines: readonly string[]): void {
  for (const line of lines) console.log(`    ${line.slice(0, MAX_LINE_CHARACTERS)}`);
}
