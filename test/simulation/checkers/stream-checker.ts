/**
 * Follows the responses of one etcd watch stream as etcd's Go client does, and checks them against the model. A
 * progress response applies to every watch that the client knows to be open.
 */
import type { WatchResponse } from '../../../node/etcd/proto/watch-codec.ts';
import type { WatchBatch, WatchedEvent } from '../../../node/store/types.ts';
import type { World } from '../world.ts';
import type { Observers } from './observers.ts';
import type { Oracle } from './oracle.ts';
import type { Caller, Permissions } from './permissions.ts';
import type { WatchSelector } from './watch-violation.ts';

/** A watch that outlives its streams. */
export type Subscription = {
  readonly watched: WatchSelector;
  /** Everything through this revision has been delivered. 0 means that the watch starts at the current revision. */
  seenRevision: number;
};

const NO_WATCH = -1;

export class StreamChecker {
  /** The watches that the member has confirmed, by ID. */
  readonly open: Map<number, Subscription> = new Map();
  /** The watches that await confirmation, in the order of their requests. */
  readonly requested: Subscription[] = [];
  readonly #world: World;
  readonly #oracle: Oracle;
  readonly #permissions: Permissions;
  readonly #caller: Caller;
  /** The member also confirms a request to cancel one of these. */
  readonly #compacted = new Set<number>();
  #fragments: { readonly watchId: number; readonly events: readonly WatchedEvent[] } | null = null;

  constructor(world: World, { oracle, permissions }: Observers, caller: Caller) {
    this.#permissions = permissions;
    this.#caller = caller;
    this.#world = world;
    this.#oracle = oracle;
  }

  received(response: WatchResponse): void {
    const { watchId, header, events = [] } = response;
    const begun = this.#fragments;
    this.#world.check(
      begun === null || begun.watchId === watchId,
      () => `a response for watch ${watchId} came between the fragments of watch ${begun?.watchId}`,
    );
    this.#fragments = null;
    if (response.created) return this.#created(response);
    if (watchId === NO_WATCH) return this.#progressed(header.revision);
    if (response.canceled && this.#compacted.delete(watchId)) return;
    const subscription = this.open.get(watchId);
    if (subscription === undefined)
      return this.#world.fail(`a stream responded for watch ${watchId}, which is not open`);
    if (response.canceled) return this.#canceled(subscription, response);
    if (events.length > 0) {
      const written = this.#permissions.at(events.at(-1)!.item.modRevision);
      this.#permissions.served('watch events', this.#caller, { ...subscription.watched, right: 'Read' }, written);
    }
    const all = [...(begun?.events ?? []), ...events];
    if (response.fragment) {
      this.#fragments = { watchId, events: all };
      this.#world.count('watch fragments');
    } else if (all.length === 0) {
      this.#advance(subscription, header.revision, 'a progress notification');
      this.#world.count('progress notifications');
    } else for (const batch of byRevision(all)) this.#delivered(subscription, batch);
  }

  #created({ watchId, header, canceled }: WatchResponse): void {
    const subscription = this.requested.shift()!;
    if (canceled) return;
    this.open.set(watchId, subscription);
    if (subscription.seenRevision === 0) subscription.seenRevision = header.revision;
  }

  #canceled(subscription: Subscription, { watchId, compactRevision }: WatchResponse): void {
    this.open.delete(watchId);
    if (compactRevision === undefined) return;
    this.#compacted.add(watchId);
    this.#oracle.watchCompacted(subscription.seenRevision);
    subscription.seenRevision = 0;
  }

  #progressed(revision: number): void {
    for (const subscription of this.open.values()) this.#advance(subscription, revision, 'a progress response');
    if (this.open.size > 1) this.#world.count('progress responses for several watches');
  }

  #advance(subscription: Subscription, revision: number, what: string): void {
    const { watched, seenRevision } = subscription;
    this.#world.check(revision >= seenRevision, () => `${what} went back from revision ${seenRevision} to ${revision}`);
    this.#oracle.watched(watched, seenRevision, { revision, events: [] }, `${what} overtook events: `);
    subscription.seenRevision = revision;
  }

  #delivered(subscription: Subscription, batch: WatchBatch): void {
    this.#oracle.watched(subscription.watched, subscription.seenRevision, batch);
    subscription.seenRevision = batch.revision;
    this.#world.count('revisions on watch streams');
  }
}

/** Splits a response into its revisions. */
function byRevision(events: readonly WatchedEvent[]): WatchBatch[] {
  const batches: { revision: number; events: WatchedEvent[] }[] = [];
  for (const event of events) {
    const revision = event.item.modRevision;
    if (batches.at(-1)?.revision !== revision) batches.push({ revision, events: [] });
    batches.at(-1)!.events.push(event);
  }
  return batches;
}
