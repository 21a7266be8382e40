/**
 * Groups the source cluster's events into revisions and sends them to the standby cluster in requests of bounded size.
 * The deletes of a large revision are "staged": they are sent ahead in batches, and take effect together when the
 * revision is complete.
 */
import type { KeyEvent, LeaseId, Replay } from '../../node/store/types.ts';
import type { Session } from '../session/session.ts';
import { ENDED_LEASE_TTL_SECONDS } from './leases.ts';

type TtlLookup = (ids: ReadonlySet<LeaseId>) => Promise<ReadonlyMap<LeaseId, number>>;

type OpenRevision = {
  readonly revision: number;
  events: KeyEvent[];
  /** The keys that the revision has put so far, as latin1 text. */
  readonly putKeys: Set<string>;
  putBytes: number;
  /** The deletes among `events` that can be staged, and their size. */
  readonly stageable: Set<KeyEvent>;
  stageableBytes: number;
  hasStagedDeletes: boolean;
};

const REVISIONS_PER_REQUEST = 500;
/** Added to the size of each event, so that the size limit also bounds the number of short keys in a request. */
const EVENT_OVERHEAD_BYTES = 32;

export class RevisionWriter {
  readonly #session: Session;
  readonly #ttlsOf: TtlLookup;
  readonly #compactedRevision: number;
  /** The last complete revision, sent or queued. */
  #previous: number;
  #open: OpenRevision | null = null;
  #queue: Replay[] = [];
  #queuedBytes = 0;

  /** @param compactedRevision the revision below which the events are incomplete, or 0 */
  constructor(session: Session, ttlsOf: TtlLookup, compactedRevision = 0) {
    this.#session = session;
    this.#ttlsOf = ttlsOf;
    this.#compactedRevision = compactedRevision;
    this.#previous = session.revision;
  }

  /** Takes events in revision order, and skips revisions that the standby already has. */
  async add(events: Iterable<KeyEvent>): Promise<void> {
    const { requestBytes } = this.#session.context.tuning;
    for (const event of events) {
      const { modRevision } = event.item;
      if (modRevision <= this.#previous) continue;
      if (this.#open !== null && this.#open.revision !== modRevision) await this.#close(this.#open);
      this.#open ??= openRevision(modRevision);
      this.#append(this.#open, event);
      if (this.#open.stageableBytes > requestBytes) await this.#stage(this.#open);
    }
  }

  /** Sends everything. The last revision must be complete. */
  async flush(): Promise<void> {
    if (this.#open !== null) await this.#close(this.#open);
    // Compaction may have removed all events of the last revisions. Send an empty revision, so that the standby still
    // reaches the compacted revision.
    if (this.#compactedRevision > this.#previous) await this.#close(openRevision(this.#compactedRevision));
    await this.#send();
  }

  #append(open: OpenRevision, event: KeyEvent): void {
    const { key, value, lease } = event.item;
    // `etcdutl snapshot restore --bump-revision` writes an event without a key.
    if (key.length === 0) return;
    if (event.kind === 'Put') {
      if (lease < 0n) this.#session.context.warnings.negativeLease(key, lease);
      open.events.push(lease < 0n ? { kind: 'Put', item: { ...event.item, lease: 0n } } : event);
      open.putKeys.add(key.toString('latin1'));
      open.putBytes += key.length + value.length;
      return;
    }
    open.events.push(event);
    // Staged deletes are applied before the revision's puts, so a delete that follows a put of the same key cannot be
    // staged.
    if (open.putKeys.size > 0 && open.putKeys.has(key.toString('latin1'))) return;
    open.stageable.add(event);
    open.stageableBytes += key.length + EVENT_OVERHEAD_BYTES;
  }

  async #stage(open: OpenRevision): Promise<void> {
    const keys = [...open.stageable].map(({ item }) => item.key.toString('base64'));
    open.events = open.events.filter((event) => !open.stageable.has(event));
    open.stageable.clear();
    open.stageableBytes = 0;
    open.hasStagedDeletes = true;
    this.#session.signal.throwIfAborted();
    await this.#session.change({ kind: 'StageDeletes', revision: open.revision, keys });
  }

  async #close(open: OpenRevision): Promise<void> {
    const { revision, putKeys, putBytes } = open;
    const { tuning, warnings } = this.#session.context;
    if (open.hasStagedDeletes && open.stageable.size > 0) await this.#stage(open);
    warnings.write(revision, putKeys.size, putBytes);
    const bytes = putBytes + putKeys.size * EVENT_OVERHEAD_BYTES + open.stageableBytes;
    if (this.#queue.length === REVISIONS_PER_REQUEST || this.#queuedBytes + bytes > tuning.requestBytes)
      await this.#send();
    const replay = this.#session.emptyReplay(revision, this.#previous, open.hasStagedDeletes);
    this.#queue.push({ ...replay, compactedRevision: this.#compactedRevision, events: open.events });
    this.#queuedBytes += bytes;
    this.#previous = revision;
    this.#open = null;
  }

  /**
   * Sends the queued revisions. Each carries the leases of its keys, so that a concurrent lease sync cannot leave a key
   * without its lease.
   */
  async #send(): Promise<void> {
    const queue = this.#queue;
    if (queue.length === 0) return;
    this.#queue = [];
    this.#queuedBytes = 0;
    const ttls = await this.#ttlsOf(new Set(queue.flatMap(leasesOf)));
    const granted = (id: LeaseId) => ({ id, ttlSeconds: ttls.get(id) ?? ENDED_LEASE_TTL_SECONDS });
    await this.#session.replay(queue.map((replay) => ({ ...replay, leases: leasesOf(replay).map(granted) })));
  }
}

function openRevision(revision: number): OpenRevision {
  return {
    revision,
    events: [],
    putKeys: new Set(),
    putBytes: 0,
    stageable: new Set(),
    stageableBytes: 0,
    hasStagedDeletes: false,
  };
}

function leasesOf({ events }: Replay): LeaseId[] {
  return [...new Set(events.map(({ item }) => item.lease))].filter((id) => id !== 0n);
}
