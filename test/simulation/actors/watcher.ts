/** A watch client that is sometimes slow, and resumes on another member when its member is gone. */

import type { MemberInfo, Watch, WatchBatch } from '../../../node/server/api/types.ts';
import { batchesOf } from '../../../node/store/testing/watch-batches.ts';
import type { WatchSelector } from '../checkers/watch-violation.ts';
import type { Cluster } from '../cluster.ts';
import type { Life } from '../machine/life.ts';
import type { Machine } from '../machine/machine.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import { ALL_KEYS } from './workload.ts';

export type WatcherHabits = {
  readonly watched: WatchSelector;
  /** Picks the machine to resume on. */
  readonly nextMachine: () => Machine;
  /** The probability that the client forgets its position and restarts from a past revision. */
  readonly relapseChance: number;
  /** The probability of requesting a progress notification. The watched keys may rarely change. */
  readonly progressChance: number;
  /** How long the client waits for a batch before it tries another member. */
  readonly maxSilenceMs: number;
};

export class Watcher {
  isStopped = false;
  /** Whether the client consumes events without pausing. */
  isEager = false;
  /** Everything through this revision has been delivered. */
  seenRevision = 0;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #habits: WatcherHabits;

  constructor(cluster: Cluster, name: string, habits: Partial<WatcherHabits> = {}) {
    this.#cluster = cluster;
    this.#random = cluster.random.fork(`watcher ${name}`);
    this.#habits = {
      watched: { ...ALL_KEYS, returnPrevious: false },
      nextMachine: () => cluster.someMachine(this.#random),
      relapseChance: 0,
      progressChance: 0,
      maxSilenceMs: MAX_WAIT_MS,
      ...habits,
    };
  }

  async run(): Promise<void> {
    while (!this.isStopped) {
      await this.#watchOne();
      await sleep(this.#cluster.world, this.#random.between(1, 300));
    }
  }

  async #watchOne(): Promise<void> {
    const { world, observers } = this.#cluster;
    const { watched, nextMachine, relapseChance, progressChance, maxSilenceMs } = this.#habits;
    const machine = nextMachine();
    if (relapseChance > 0 && !this.isEager && this.#random.chance(relapseChance))
      this.seenRevision = this.#random.integer(observers.oracle.history.firstRevision, observers.oracle.floor());
    const startRevision = this.seenRevision === 0 ? 0 : this.seenRevision + 1;
    const opened = await call(world, machine, MAX_WAIT_MS, async (member) => {
      member.assertHasLeader();
      const { watches, clients } = member.admission;
      return member.watch({ ...watched, startRevision, account: watches.newAccount(clients.internal) });
    });
    world.trace.add(
      `watch ${machine.name} from ${startRevision}: ${opened.kind === 'Answered' ? opened.value.revision : opened.code}`,
    );
    if (opened.kind !== 'Answered') return;
    const watch = opened.value;
    if (startRevision === 0) this.seenRevision = watch.revision;
    const iterator = batchesOf(watch);
    const { process } = machine;
    let begun: WatchBatch | null = null;
    while (!this.isStopped) {
      if (machine.process !== process) return this.#ended(watch, 'connection lost', startRevision);
      if (progressChance > 0 && (this.isEager || this.#random.chance(progressChance))) watch.requestProgress();
      const next = await call(world, machine, maxSilenceMs, (member) =>
        this.#whileLed(member, process!.life, iterator.next()),
      );
      if (next.kind !== 'Answered') return this.#ended(watch, next.code, startRevision);
      if (next.value.done) return;
      const { revision, events, isContinued } = next.value.value;
      world.check(
        begun === null || revision === begun.revision,
        () => `a watch did not complete revision ${begun?.revision}`,
      );
      const batch: WatchBatch = { revision, events: [...(begun?.events ?? []), ...events] };
      begun = isContinued ? batch : null;
      if (isContinued) {
        world.count('parts of revisions');
        continue;
      }
      observers.oracle.watched(watched, this.seenRevision, batch);
      world.count('watch batches');
      this.seenRevision = Math.max(this.seenRevision, batch.revision);
      // Without a pause, progress requests and responses would loop endlessly.
      if (this.isEager && progressChance > 0 && events.length === 0) await sleep(world, this.#random.between(0, 100));
      if (!this.isEager && this.#random.chance(0.1)) await sleep(world, this.#random.between(0, 2_000));
      if (!this.isEager && this.#random.chance(0.02)) return watch.close();
    }
    watch.close();
  }

  /** Fails a wait when the member has lost its leader, as both APIs do for the streams that require one. */
  async #whileLed<T>(member: MemberInfo, life: Life, waiting: Promise<T>): Promise<T> {
    for (;;) {
      const interval = Promise.withResolvers<null>();
      const timer = life.after(this.#cluster.plan.electionTimeoutMs, () => interval.resolve(null));
      const result = await Promise.race([waiting, interval.promise]).finally(() => timer.cancel());
      member.assertHasLeader();
      if (result !== null) return result;
    }
  }

  #ended(watch: Watch, code: string, startRevision: number): void {
    watch.close();
    this.#cluster.world.trace.add(`watch from ${startRevision} ended at ${this.seenRevision}: ${code}`);
    if (code !== 'compacted') return;
    this.#cluster.observers.oracle.watchCompacted(this.seenRevision);
    this.seenRevision = 0;
  }
}

const MAX_WAIT_MS = 3_000;
