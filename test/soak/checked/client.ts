/** Starts the well-behaved client's thread, and collects its reports. */
import { Worker } from 'node:worker_threads';
import type { Finding } from '../finding.ts';
import type { WorkerInput, WorkerReport } from './worker.ts';

/** A gap is the time for which the client waited for one response or watch event. */
export const LONG_GAP_MS = 500;

export type Experience = {
  calls: number;
  longGaps: number;
  longestGap: { readonly call: string; readonly waitedMs: number };
  /** Distinct failures, by their text. */
  readonly failures: Map<string, Finding>;
};

export class CheckedClient {
  readonly #worker: Worker;
  readonly #watchedRevisions: number[];
  #experience = noExperience();

  constructor(input: WorkerInput) {
    this.#watchedRevisions = input.urls.map(() => 0);
    this.#worker = new Worker(new URL('worker.ts', import.meta.url), { workerData: input });
    this.#worker.on('message', (report: WorkerReport) => this.#record(report));
  }

  /** The revision that the watches on all members have reached. */
  get watchedRevision(): number {
    return Math.min(...this.#watchedRevisions);
  }

  /** Returns a check for whether the client has since written and watched a newer revision on every member. */
  expectProgress(): () => boolean {
    const newest = Math.max(...this.#watchedRevisions);
    return () => this.watchedRevision > newest;
  }

  /** Returns what has happened since the last call. */
  takeExperience(): Experience {
    const experience = this.#experience;
    this.#experience = noExperience();
    return experience;
  }

  async stop(): Promise<void> {
    await this.#worker.terminate();
  }

  #record(report: WorkerReport): void {
    const experience = this.#experience;
    switch (report.kind) {
      case 'Call':
        experience.calls += 1;
        if (report.waitedMs > LONG_GAP_MS) experience.longGaps += 1;
        if (report.waitedMs > experience.longestGap.waitedMs) experience.longestGap = report;
        return;
      case 'Round':
        this.#watchedRevisions[report.memberIndex] = report.watchedRevision;
        return;
      case 'Failure':
        experience.failures.set(report.finding.detail, report.finding);
    }
  }
}

function noExperience(): Experience {
  return { calls: 0, longGaps: 0, longestGap: { call: 'no call', waitedMs: 0 }, failures: new Map() };
}
