/**
 * The committed entries of one cluster, in order, and the resulting store states. A recovered or restored cluster
 * shares its predecessor's history up to some entry, then diverges.
 */
import { EntryKind } from '../../../node/raft/types.ts';
import { decodeProposal } from '../../../node/store/codec/codec.ts';
import type { LeaseId } from '../../../node/store/types.ts';
import type { MirroredEntry } from './log-mirror.ts';
import { type ModelEvent, ModelStore } from './model-store.ts';

export type Step =
  | { readonly kind: 'Entry'; readonly entry: MirroredEntry; readonly atMs: number }
  /** A new cluster inherits the state. Its log continues after `index`. */
  | { readonly kind: 'TakenOver'; readonly index: number };

/** The end of a lease: the simulated time of its commit, and whether the lease expired. */
export type LeaseEnd = { readonly atMs: number; readonly isExpiry: boolean };

export class History {
  readonly clusterId: string;
  readonly model: ModelStore;
  readonly leaseEnds: Map<LeaseId, LeaseEnd> = new Map();
  /** The revision that wrote each value. Values are unique, so a value identifies the request behind an event. */
  readonly revisionOfValue: Map<string, number> = new Map();
  /** This cluster's initial revision. Lower revisions belong to a predecessor. */
  firstRevision = 1;
  lastIndex = 1;
  /** The last revision shared with the predecessor cluster. */
  readonly sharedRevision: number;
  readonly #steps: Step[] = [];
  /** The store's revision after each entry of this cluster's log. */
  readonly #revisionAt = new Map<number, number>([[1, 1]]);
  readonly #digestAt = new Map<number, string>();

  constructor(clusterId: string, maxResultBytes: number, sharedRevision = 0) {
    this.model = new ModelStore(maxResultBytes);
    this.clusterId = clusterId;
    this.sharedRevision = sharedRevision;
  }

  /** @returns the events that the step caused */
  append(step: Step): readonly ModelEvent[] {
    this.#steps.push(step);
    const before = this.model.revision;
    if (step.kind === 'TakenOver') this.#takeOver(step.index);
    else this.#apply(step.entry, step.atMs);
    const { revision } = this.model;
    this.#revisionAt.set(this.lastIndex, revision);
    return revision === before ? [] : this.model.events(revision);
  }

  /** The store's revision after an entry; undefined for one that was not committed here. */
  revisionAt(index: number): number | undefined {
    return this.#revisionAt.get(index);
  }

  /** The leases that this entry would expire. */
  expiredBy({ entry: { kind, data } }: MirroredEntry): readonly LeaseId[] {
    if (data.length === 0 || kind !== EntryKind.Normal) return [];
    const { command } = decodeProposal(data);
    if (command.kind !== 'LeaseExpire') return [];
    return command.leases.filter(({ id, epoch }) => this.model.leases.get(id)?.epoch === epoch).map(({ id }) => id);
  }

  /** The steps included in a snapshot at `index`. */
  through(index: number): readonly Step[] {
    const beganAt = this.#steps.findLastIndex(({ kind }) => kind === 'TakenOver');
    return this.#steps.filter((step, at) => at <= beganAt || (step.kind === 'Entry' && step.entry.index <= index));
  }

  /** The newest revision that this history shares with a log that has `entries` after `baseIndex`. */
  revisionSharedWith(baseIndex: number, entries: readonly MirroredEntry[]): number {
    let shared = baseIndex;
    for (const { index, digest } of entries) {
      if (this.#digestAt.get(index) !== digest) break;
      shared = index;
    }
    return this.#revisionAt.get(shared) ?? 0;
  }

  #takeOver(index: number): void {
    this.model.raise();
    // A restored cluster starts a new log, and has no alarms.
    if (index === 1) this.model.overQuota.clear();
    this.firstRevision = this.model.revision;
    this.lastIndex = index;
    this.#revisionAt.clear();
    this.#digestAt.clear();
  }

  #apply(mirrored: MirroredEntry, atMs: number): void {
    const { index, digest, entry } = mirrored;
    this.lastIndex = index;
    this.#digestAt.set(index, digest);
    for (const id of this.expiredBy(mirrored)) this.leaseEnds.set(id, { atMs, isExpiry: true });
    if (entry.data.length === 0) return;
    const proposal = decodeProposal(entry.data);
    const { command } = proposal;
    if (command.kind === 'LeaseRevoke' && this.model.leases.has(command.id) && !this.model.isOutdated(proposal))
      this.leaseEnds.set(command.id, { atMs, isExpiry: false });
    this.model.apply(index, proposal);
  }
}
