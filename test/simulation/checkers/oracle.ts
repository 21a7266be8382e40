/**
 * Checks client responses against the committed history. Every response has a revision, so linearizability can be
 * checked per response: the content must match that revision, and the revision must not be older than any revision seen
 * before the request started.
 */
import type {
  Compare,
  DeleteRangeResult,
  Increment,
  IncrementResult,
  Keys,
  Lease,
  LeaseId,
  Range,
  RangeResult,
  WatchBatch,
} from '../../../node/store/types.ts';
import type { Plan } from '../plan.ts';
import type { World } from '../world.ts';
import { describeItem, describeKeyValue, describeRange, expectedRange } from './expected-responses.ts';
import { History, type Step } from './history.ts';
import type { MirroredEntry } from './log-mirror.ts';
import { isIn, latin, type ModelEvent, type ModelStore } from './model-store.ts';
import { type WatchSelector, watchViolation } from './watch-violation.ts';

/** The minimum number of keys for a delete to count as large. */
const MANY_KEYS = 10;

export class Oracle {
  /** The histories of the cluster and its predecessors, newest first. */
  #histories: History[] = [];
  readonly #world: World;
  readonly #look: () => void;
  readonly #leastTimeShare: number;
  readonly #maxResultBytes: number;
  /** The newest revision that a completed request has returned. */
  #knownRevision = 1;
  /** Values of requests that were definitely rejected. */
  readonly #refused = new Set<string>();
  /** Values of requests that were applied without effect in the current history. */
  #failed = new Set<string>();
  /** The simulated time until which each lease is guaranteed to its holder. */
  readonly #leaseHeldUntilMs = new Map<LeaseId, number>();

  /** @param look calls `committed` for every committed entry */
  constructor(world: World, { clockRateSpread, maxResultBytes }: Plan, look: () => void) {
    this.#maxResultBytes = maxResultBytes;
    this.#world = world;
    this.#look = look;
    // A fast clock expires a lease proportionally earlier.
    this.#leastTimeShare = 0.999 / (1 + clockRateSpread);
  }

  /** The cluster's committed history. */
  get history(): History {
    return this.#histories[0]!;
  }

  get model(): ModelStore {
    return this.history.model;
  }

  historyOf(clusterId: string): History {
    return this.#histories.find((history) => history.clusterId === clusterId)!;
  }

  /** @param steps the history that the initial members started with */
  bootstrapped(clusterId: string, steps: readonly Step[]): void {
    this.#begin(new History(clusterId, this.#maxResultBytes), steps);
    this.#knownRevision = this.model.revision;
  }

  /**
   * Starts a cluster with a new ID from one member's entire log, including entries not known to be committed. Entries
   * that only other members had are lost.
   *
   * @param baseIndex the index at which that log was truncated
   */
  recovered(from: string, clusterId: string, baseIndex: number, entries: readonly MirroredEntry[]): void {
    const before = this.historyOf(from);
    const atMs = this.#world.nowMs;
    const kept = entries.map((entry): Step => ({ kind: 'Entry', entry, atMs }));
    const index = entries.at(-1)?.index ?? baseIndex;
    // A request may have failed because of an entry that is now lost.
    this.#failed = new Set();
    const history = new History(clusterId, this.#maxResultBytes, before.revisionSharedWith(baseIndex, entries));
    history.model.expectsCorruptAlarm = before.model.expectsCorruptAlarm;
    this.#begin(history, [...before.through(baseIndex), ...kept, { kind: 'TakenOver', index }]);
    this.#world.check(
      this.history.firstRevision > this.#knownRevision,
      () => `a recovered cluster begins with revision ${this.history.firstRevision}, ${this.#knownRevision} was seen`,
    );
  }

  committed(clusterId: string, entry: MirroredEntry): void {
    const history = this.historyOf(clusterId);
    this.#checkExpiry(history.expiredBy(entry));
    this.#append(history, { kind: 'Entry', entry, atMs: this.#world.nowMs });
  }

  /** Checks the revision of the production store, after applying through `index`. */
  checkRevision(clusterId: string, member: number, index: number, revision: number): void {
    const expected = this.historyOf(clusterId).revisionAt(index);
    if (expected === undefined || expected === revision) return;
    this.#world.fail(`member ${member} is at revision ${revision} after entry ${index}, the model at ${expected}`);
  }

  /** Checks the leases of a member's store when it is opened with the newest state. */
  checkLeases(member: number, leases: Iterable<Lease>): void {
    const describe = (id: LeaseId, ttlSeconds: number): string => `${id} of ${ttlSeconds} s`;
    const actual = [...leases].map(({ id, ttlSeconds }) => describe(id, ttlSeconds)).sort();
    const expected = [...this.model.leases].map(([id, { ttlSeconds }]) => describe(id, ttlSeconds)).sort();
    this.#world.check(
      actual.join() === expected.join(),
      () => `member ${member} begins with leases [${actual}], the model has [${expected}]`,
    );
  }

  /** The minimum revision that a request starting now must see. */
  floor(): number {
    return this.#knownRevision;
  }

  /** Records that a client has seen this revision. All later requests must see it too. */
  learned(revision: number): void {
    this.#look();
    if (revision > this.model.revision)
      this.#world.fail(`revision ${revision} was returned, but the last committed revision is ${this.model.revision}`);
    this.#knownRevision = Math.max(this.#knownRevision, revision);
  }

  /** Checks an acknowledged put of `value` to `key`. */
  acknowledgedPut(key: string, value: string, revision: number, floor: number): void {
    this.#look();
    this.#check(revision, (model) =>
      model.events(revision).some((event) => event.key === key && event.item?.value === value)
        ? null
        : `an acknowledged put of ${value} to ${key} is not what revision ${revision} did`,
    );
    this.#world.check(
      revision > this.#kept(floor, revision),
      () => `a put was given revision ${revision}, ${floor} had been seen before the request`,
    );
    this.learned(revision);
  }

  acknowledgedIncrement(increment: Increment, result: IncrementResult, floor: number): void {
    this.#look();
    const { revision, value, lease, isLimited } = result;
    const name = nameOfIncrement(increment);
    this.#check(revision, (model) => {
      const item = model.at(latin(increment.key), revision);
      const applied = model.increments.get(revision);
      const isOwn = applied !== undefined && nameOfIncrement(applied) === name;
      const count = Number(model.at(latin(increment.key), isOwn ? revision - 1 : revision)?.value ?? 0);
      const isRight =
        isLimited === (increment.by >= 0 && count + increment.by > increment.max!) &&
        (isLimited || isOwn) &&
        value === Number(item?.value ?? 0) &&
        lease === (item?.lease ?? 0n);
      return isRight ? null : `the increment ${name} reported ${value}, which is not what revision ${revision} did`;
    });
    this.#world.check(
      revision >= this.#kept(floor, revision),
      () => `an increment saw revision ${revision}, ${floor} was known before`,
    );
    this.#world.count(isLimited ? 'limited increments' : 'increments');
    this.learned(revision);
  }

  /**
   * Checks an acknowledged delete, including the previous values if returned.
   *
   * @param revision the revision of the whole command, which may include other operations
   */
  acknowledgedDelete(keys: Keys, { deleted, previous }: DeleteRangeResult, revision: number, floor: number): void {
    this.#look();
    const range = describeKeys(keys);
    this.#check(revision, (model) => {
      if (deleted === 0)
        return model.keysAt(keys, revision).length === 0
          ? null
          : `${range} was wrongly reported as absent at revision ${revision}`;
      const gone = model.events(revision).filter(({ key, item }) => item === null && isIn(keys, key));
      if (gone.length !== deleted)
        return `an acknowledged deletion of ${deleted} keys in ${range} is not what revision ${revision} did: ${gone.length}`;
      const expected = gone.map(({ key }) => describeItem(key, model.at(key, revision - 1)!)).join();
      const actual = previous.map(describeKeyValue).join();
      return previous.length === 0 || actual === expected
        ? null
        : `revision ${revision} reportedly deleted [${actual}], expected [${expected}]`;
    });
    const least = this.#kept(floor, revision);
    this.#world.check(
      deleted > 0 ? revision > least : revision >= least,
      () => `a deletion saw revision ${revision}, ${floor} was known before`,
    );
    if (deleted >= MANY_KEYS) this.#world.count('many keys deleted at once');
    this.learned(revision);
  }

  /** Checks the compare result of a transaction that either created `revision` or changed nothing at it. */
  compared(compares: readonly Compare[], held: boolean, revision: number): void {
    this.#look();
    const asOf = held ? revision - 1 : revision;
    this.#check(revision, (model) =>
      model.holds(compares, asOf) === held
        ? null
        : `a comparison with ${compares.map(({ key }) => latin(key))} was wrongly reported as ${held} at revision ${asOf}`,
    );
  }

  /** @param floor 0 for a serializable read, which may be stale but must match its revision */
  returnedRange(range: Range, result: RangeResult, floor: number): void {
    this.#look();
    const revision = range.revision === 0 ? result.revision : range.revision;
    const actual = describeRange(result);
    this.#check(result.revision, (model) => {
      const expected = expectedRange(model, range, revision);
      return expected === actual ? null : `a read at revision ${revision} gave ${actual}, expected ${expected}`;
    });
    this.#world.check(
      result.revision >= this.#kept(floor, result.revision),
      () => `a read saw revision ${result.revision}, ${floor} was known before the request`,
    );
    const { firstRevision } = this.history;
    this.#world.check(
      result.revision < firstRevision || revision >= firstRevision,
      () => `a read was given revision ${revision}, but the cluster started at ${firstRevision}`,
    );
    if (floor > 0) this.learned(result.revision);
  }

  /** Records a request that was applied without effect, because its compares failed or its lease did not exist. */
  failed(value: string): void {
    this.#failed.add(value);
    this.#checkWithout(value);
  }

  /** Records a request that was reported as having no effect. It must never take effect. */
  refused(value: string): void {
    this.#refused.add(value);
    this.#checkWithout(value);
  }

  #checkWithout(value: string): void {
    const revision = this.history.revisionOfValue.get(value);
    if (revision !== undefined)
      this.#world.fail(`the put of ${value} was reported as rejected, but is revision ${revision}`);
  }

  /**
   * Checks that a watch batch has all watched events of its revision, and that no events were skipped since the
   * previous batch.
   *
   * @param context the start of the failure message
   */
  watched(options: WatchSelector, after: number, batch: WatchBatch, context = ''): void {
    this.#look();
    const { firstRevision } = this.history;
    if (after < firstRevision && batch.revision >= firstRevision && firstRevision > 1)
      return this.#world.fail(`a watch continued from revision ${after} to ${batch.revision} of another cluster`);
    this.#world.check(
      batch.revision > after || batch.events.length === 0,
      () => `a watch repeated revision ${batch.revision} after ${after}`,
    );
    this.#world.check(
      batch.revision <= this.model.revision,
      () => `a watch delivered revision ${batch.revision}, which is not committed`,
    );
    this.#check(batch.revision, (model) => {
      const violation = watchViolation(model, options, after, batch);
      return violation && context + violation;
    });
  }

  /** Checks a watch that ended as compacted after it had delivered everything through `after`. */
  watchCompacted(after: number): void {
    this.#look();
    this.#world.check(
      after < this.model.compactedRevision,
      () => `a watch that had seen revision ${after} was wrongly reported as compacted`,
    );
  }

  /** Records that a lease is guaranteed for its full TTL from the time of the request, allowing for clock drift. */
  leaseHeld(lease: LeaseId, askedMs: number, ttlSeconds: number): void {
    this.#look();
    const untilMs = this.#promise(lease, askedMs, ttlSeconds);
    const end = this.history.leaseEnds.get(lease);
    if (end === undefined) return;
    this.#world.check(askedMs <= end.atMs, () => `lease ${lease} was reported as live after it had ended`);
    this.#world.check(
      !end.isExpiry || untilMs <= end.atMs,
      () => `lease ${lease} was reported as live for ${ttlSeconds} s, but had expired before the response`,
    );
  }

  /** Stops the countdown of the current guarantees at `stopMs`. The returned function extends the stop until now. */
  leasesStopAt(stopMs: number): () => void {
    const guarantees = [...this.#leaseHeldUntilMs].filter(([, untilMs]) => untilMs > stopMs);
    return () => {
      const stoppedMs = this.#world.nowMs - stopMs;
      if (stoppedMs <= 0) return;
      for (const [lease, untilMs] of guarantees) {
        this.#world.count('leases extended by an outage');
        this.#guarantee(lease, untilMs + stoppedMs);
      }
    };
  }

  #checkExpiry(leases: readonly LeaseId[]): void {
    for (const id of leases) {
      const untilMs = this.#leaseHeldUntilMs.get(id) ?? 0;
      this.#world.count('leases expired');
      this.#world.check(
        untilMs <= this.#world.nowMs,
        () => `lease ${id} expired, its holder was promised ${(untilMs - this.#world.nowMs).toFixed(0)} ms more`,
      );
    }
  }

  #begin(history: History, steps: readonly Step[]): void {
    this.#histories.unshift(history);
    for (const step of steps) this.#append(history, step);
    if (steps.length === 0) return;
    // No leader of this cluster tracks leases yet, so each lease has its full TTL left.
    for (const [id, { ttlSeconds }] of this.model.leases) this.#promise(id, this.#world.nowMs, ttlSeconds);
  }

  #append(history: History, step: Step): void {
    for (const event of history.append(step)) this.#checkOnce(history, event);
  }

  #checkOnce({ revisionOfValue, model }: History, { key, item, revision }: ModelEvent): void {
    if (item === null) return;
    const increment = model.increments.get(revision);
    const name = increment === undefined ? `${key}=${item.value}` : nameOfIncrement(increment);
    const before = revisionOfValue.get(name);
    this.#world.check(
      before === undefined,
      () => `the put of ${name} was applied twice, in revisions ${before} and ${revision}`,
    );
    this.#world.check(
      !this.#refused.has(name) && !this.#failed.has(name),
      () => `the put of ${name} was reported as rejected, but is revision ${revision}`,
    );
    revisionOfValue.set(name, revision);
  }

  #promise(lease: LeaseId, fromMs: number, ttlSeconds: number): number {
    const untilMs = fromMs + ttlSeconds * 1000 * this.#leastTimeShare;
    this.#guarantee(lease, untilMs);
    return untilMs;
  }

  #guarantee(lease: LeaseId, untilMs: number): void {
    this.#leaseHeldUntilMs.set(lease, Math.max(untilMs, this.#leaseHeldUntilMs.get(lease) ?? 0));
  }

  /**
   * A revision identifies its cluster, except for revisions that only the survivor of a quorum loss had. For those, the
   * check must pass in at least one history.
   */
  #check(revision: number, object: (model: ModelStore) => string | null): void {
    const { firstRevision, model } = this.history;
    const models = revision >= firstRevision ? [model] : this.#histories.map((history) => history.model);
    const violations = models.map(object);
    if (violations.every((violation) => violation !== null)) this.#world.fail(violations[0]!);
  }

  /** The part of `floor` that a response at `revision` must reflect, which excludes revisions lost with a quorum. */
  #kept(floor: number, revision: number): number {
    let least = floor;
    for (const { firstRevision, sharedRevision } of this.#histories)
      if (revision < firstRevision && least < firstRevision) least = Math.min(least, sharedRevision);
    return least;
  }
}

/** A counter repeats its values, but the simulation gives each increment a unique maximum or amount. */
export function nameOfIncrement({ key, by, max }: Increment): string {
  return `${latin(key)}+${by}<=${max}`;
}

function describeKeys({ key, rangeEnd }: Keys): string {
  return rangeEnd === null ? latin(key) : `[${latin(key)}, ${latin(rangeEnd)})`;
}
