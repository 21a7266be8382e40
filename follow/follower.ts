/** Keeps a cluster up with its source: each revision is replayed there under the same number. */
import { setTimeout } from 'node:timers/promises';
import type { Client } from '../client/client.ts';
import { encodeReplays } from '../node/store/codec/replays-codec.ts';
import { payloadBytes } from '../node/store/commands.ts';
import type { KeyEvent, Replay } from '../node/store/types.ts';
import { ArrivedEvents } from './arrived-events.ts';
import type { LeaseBook } from './lease-book.ts';
import { isNotFollowing } from './refusal.ts';
import type { Source } from './source.ts';
import { bringUsers } from './users.ts';

export type FollowingCluster = Pick<
  Client,
  'followed' | 'followCluster' | 'replay' | 'leases' | 'pages' | 'keysHash' | 'status'
>;

/** So much is sent at once. A revision that is larger goes alone. */
const MOST_REPLAYS = 500;
const MOST_BYTES = 1 << 20;
const ROUND_MS = 5_000;
/** How seldom leases and users are looked at: leases without a key, and those that have ended, are in no hurry. */
const ROUNDS_PER_LOOK = 6;

export type FollowerOptions = {
  readonly cluster: FollowingCluster;
  readonly source: Source;
  /** The id of the source's cluster. */
  readonly sourceId: string;
  /** What the cluster has. */
  readonly revision: number;
  readonly leases: LeaseBook;
  /** Has room for a snapshot of the source. */
  readonly directory: string;
  readonly onRevision: (revision: number) => void;
};

export class Follower {
  readonly cluster: FollowingCluster;
  readonly source: Source;
  readonly sourceId: string;
  readonly leases: LeaseBook;
  readonly directory: string;
  readonly #onRevision: (revision: number) => void;
  #revision: number;
  #failure: { readonly error: unknown } | null = null;
  #changed = Promise.withResolvers<void>();

  constructor({ cluster, source, sourceId, revision, leases, directory, onRevision }: FollowerOptions) {
    this.cluster = cluster;
    this.source = source;
    this.sourceId = sourceId;
    this.leases = leases;
    this.directory = directory;
    this.#revision = revision;
    this.#onRevision = onRevision;
  }

  get revision(): number {
    return this.#revision;
  }

  /**
   * Repeats what the source does until the signal is aborted.
   *
   * @throws SourceCompacted, GrpcError, QuorateError
   */
  async keepUp(signal: AbortSignal): Promise<void> {
    const arrived = new ArrivedEvents();
    const ending = new AbortController();
    const either = AbortSignal.any([signal, ending.signal]);
    const reading = this.#read(arrived, either);
    const attending = this.#attend(arrived, either);
    try {
      for (let events = await arrived.take(); events !== null; events = await arrived.take()) {
        await this.replay(await this.#replaysOf(events));
      }
    } catch (error) {
      this.#failure = { error };
      throw error;
    } finally {
      this.#failure ??= { error: new Error('the cluster does not follow any more') };
      this.#notify();
      ending.abort();
      arrived.end(null);
      await Promise.all([reading, attending]);
    }
  }

  /** Resolves when the cluster has this revision, as long as `keepUp` runs. @throws what that has thrown */
  async reached(revision: number): Promise<void> {
    while (this.#revision < revision) {
      if (this.#failure !== null) throw this.#failure.error;
      await this.#changed.promise;
    }
  }

  /** Sends revisions, in order, and resolves when the cluster has them. */
  async replay(replays: Iterable<Replay> | AsyncIterable<Replay>): Promise<void> {
    for await (const together of portionsOf(replays)) {
      const { revision } = await this.cluster.replay(encodeReplays(together));
      this.#revision = Math.max(this.#revision, revision);
      this.#onRevision(this.#revision);
      this.#notify();
    }
  }

  /** Tells the cluster which leases there are by now, as long as `keepUp` runs. */
  async bringLeases(): Promise<void> {
    const changes = await this.leases.changes();
    if (changes.leases.length + changes.endedLeases.length === 0) return;
    // The cluster ends no lease that has keys: they go with a revision that it may not have yet.
    await this.reached((await this.source.position()).revision);
    await this.replay([{ ...this.nothingAt(this.#revision), ...changes }]);
    this.leases.granted(changes.leases.map(({ id }) => id));
  }

  /** A revision in which nothing happens. */
  nothingAt(revision: number, previous: number = revision): Replay {
    const { sourceId: source } = this;
    return {
      kind: 'Replay',
      source,
      previous,
      revision,
      compactedRevision: 0,
      events: [],
      leases: [],
      endedLeases: [],
    };
  }

  /** Does what no watch tells of, and lets the cluster know that it has everything: its metrics tell how long ago that was. */
  async #attend(arrived: ArrivedEvents, signal: AbortSignal): Promise<void> {
    for (let round = 0; !signal.aborted; round += 1) {
      try {
        await this.reached((await this.source.position()).revision);
        await this.replay([this.nothingAt(this.#revision)]);
        if (round % ROUNDS_PER_LOOK === 0) {
          await this.bringLeases();
          await bringUsers(this, signal);
        }
      } catch (error) {
        // A source that was stopped tells of nothing any more, so nobody else would hear that the cluster has taken over. What else is
        // wrong is said by whoever reads the source and sends what it does.
        if (isNotFollowing(error)) arrived.end(error);
      }
      await setTimeout(ROUND_MS, undefined, { signal, ref: false }).catch(() => undefined);
    }
  }

  async #read(arrived: ArrivedEvents, signal: AbortSignal): Promise<void> {
    try {
      for await (const batch of this.source.watch(this.#revision + 1, signal)) await arrived.add(batch);
      arrived.end(null);
    } catch (error) {
      arrived.end(error as Error);
    }
  }

  async #replaysOf(events: readonly KeyEvent[]): Promise<readonly Replay[]> {
    const leases = await this.leases.neededBy(events);
    let previous = this.#revision;
    return [...Map.groupBy(events, ({ item }) => item.modRevision)].map(([revision, together], n): Replay => {
      const replay = { ...this.nothingAt(revision, previous), events: together, leases: n === 0 ? leases : [] };
      previous = revision;
      return replay;
    });
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  }
}

async function* portionsOf(
  replays: Iterable<Replay> | AsyncIterable<Replay>,
): AsyncGenerator<readonly Replay[], void, undefined> {
  let portion: Replay[] = [];
  let bytes = 0;
  for await (const replay of replays) {
    const size = payloadBytes(replay);
    if (portion.length === MOST_REPLAYS || (portion.length > 0 && bytes + size > MOST_BYTES)) {
      yield portion;
      portion = [];
      bytes = 0;
    }
    portion.push(replay);
    bytes += size;
  }
  if (portion.length > 0) yield portion;
}
