/** Reads the log like an archiver: it resumes after its last entry on any member, and is sometimes slow. */

import { readLogChunks } from '../../../node/data-directory/log/chunk-codec.ts';
import type { Entry } from '../../../node/raft/types.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import type { Cluster } from '../cluster.ts';
import type { Random } from '../random.ts';
import { call, type Reply, sleep } from './calls.ts';

const MAX_WAIT_MS = 7_000;

/** A member's response: its log from the requested entry, or the index of its first available entry. */
type Opened =
  | { readonly kind: 'Log'; readonly clusterId: string; readonly pieces: AsyncIterator<readonly Entry[]> }
  | { readonly kind: 'Gone'; readonly firstIndex: number };

export class LogArchiver {
  isStopped = false;
  /** The index of the first unread entry. */
  nextIndex = 1;
  /** The entries read since the last gap. */
  archived: Entry[] = [];
  #clusterId = '';
  readonly #cluster: Cluster;
  readonly #random: Random;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.random.fork('archivist');
  }

  async run(): Promise<void> {
    const { world } = this.#cluster;
    while (!this.isStopped) {
      const machine = this.#cluster.someMachine(this.#random);
      const from = this.nextIndex;
      const reading = new AbortController();
      const opened = await call(world, machine, MAX_WAIT_MS, async (member): Promise<Opened> => {
        try {
          const pieces = readLogChunks(await member.readLog(from, reading.signal));
          return { kind: 'Log', clusterId: member.position().clusterId, pieces };
        } catch (error) {
          const firstIndex = error instanceof RequestError ? error.detail.first_index : undefined;
          if (firstIndex === undefined) throw error;
          return { kind: 'Gone', firstIndex };
        }
      });
      if (opened.kind === 'Answered') await this.#take(opened.value, machine);
      reading.abort();
      await sleep(world, this.#random.between(1, 300));
    }
  }

  async #take(opened: Opened, machine: ReturnType<Cluster['someMachine']>): Promise<void> {
    const { world, observers } = this.#cluster;
    if (opened.kind === 'Gone') {
      world.count('gaps in the archive');
      world.check(
        opened.firstIndex > this.nextIndex,
        () => `${machine.name} lacks entry ${this.nextIndex}, but reports that its log starts at ${opened.firstIndex}`,
      );
      this.nextIndex = opened.firstIndex;
      this.archived = [];
      return;
    }
    const { clusterId, pieces } = opened;
    if (clusterId !== this.#clusterId) {
      this.#clusterId = clusterId;
      this.nextIndex = 1;
      this.archived = [];
      return;
    }
    const { process } = machine;
    while (!this.isStopped && machine.process === process) {
      const next: Reply<IteratorResult<readonly Entry[]>> = await call(world, machine, MAX_WAIT_MS, () =>
        pieces.next(),
      );
      if (next.kind !== 'Answered' || next.value.done) return;
      for (const entry of next.value.value) {
        world.check(
          entry.index === this.nextIndex,
          () => `entry ${entry.index} was read in place of ${this.nextIndex}`,
        );
        observers.read(clusterId, machine.name, entry);
        this.archived.push(entry);
        this.nextIndex++;
      }
      world.count('log chunks');
      if (this.#random.chance(0.1)) await sleep(world, this.#random.between(0, 1_000));
      if (this.#random.chance(0.05)) return;
    }
  }
}
