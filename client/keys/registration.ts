/// <reference lib="esnext.disposable" preserve="true" />
/**
 * Keeps a key present while the process runs. Unlike a lock, a registration protects nothing, so the loss of its lease
 * or key is repaired instead of ending it.
 */
import type { ApiCompare } from '../api/keys.ts';
import { callback, checkArgument, checkOptions, type Kinds, textOrBytes, ttl } from '../arguments.ts';
import { type Bytes, jsonField, keyPath, toText } from '../bytes.ts';
import { type CallOptions, callOptions } from '../calls/caller.ts';
import { Deadline } from '../calls/deadline.ts';
import type { Client } from '../client.ts';
import { isLeaseGone, QuorateError } from '../errors.ts';
import type { HeldLease } from '../leases/lease.ts';
import { reportError } from '../report-error.ts';
import { waitMs } from '../wait.ts';
import type { KeyValue } from './key-value.ts';
import { rangeOfKey } from './reads.ts';
import { RegisteredValue } from './registered-value.ts';
import { compare, operation } from './transaction.ts';

/** `signal` and `timeoutMs` limit only the call of `register`. Use `release` to end the registration. */
export type RegisterOptions = CallOptions & {
  /** How long the key outlives a process that crashes. Default: 10. */
  readonly ttlSeconds?: number | undefined;
  /**
   * Receives the failures after `register` has resolved, such as `lease_lost`, or `precondition_failed` if another
   * client has overwritten the key. None of them ends the registration.
   */
  readonly onError?: ((error: QuorateError) => unknown) | undefined;
};

export type Registration = {
  /**
   * Ends the registration, and deletes the key unless another client has overwritten it. During an outage, it retries
   * until `timeoutMs` like any write. Even if it rejects, the renewals have stopped, so the key expires.
   */
  release(options?: CallOptions): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

const registerOptions: Kinds<RegisterOptions> = { ...callOptions, ttlSeconds: ttl, onError: callback };

const DEFAULT_TTL_SECONDS = 10;
const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 5_000;
/** A restore can bring back any earlier lease. If it is a forgotten one, the key is repaired when that lease expires. */
const MAX_REMEMBERED_LEASES = 16;

/**
 * Writes a key with a lease, and writes it again whenever it is missing, as after an outage, a deletion or a restore.
 * The first write replaces any value. Later writes never replace another client's. A value that `Client.update` has set
 * survives the loss of the lease, but not a deletion. The registration keeps the process alive until it is released.
 *
 *     await using registration = await register(client, `services/api/${hostname()}`, '10.0.0.7:8080');
 *
 * @throws {QuorateError} if the first write fails
 */
export async function register(
  client: Client,
  key: Bytes,
  value: Bytes,
  options: RegisterOptions = {},
): Promise<Registration> {
  keyPath(key);
  checkArgument('value', value, textOrBytes);
  checkOptions(options, registerOptions);
  const registered = new RegisteredKey(client, key, value, options);
  await registered.start(new Deadline(options));
  return { release: (limits = {}) => registered.release(limits), [Symbol.asyncDispose]: () => registered.release({}) };
}

class RegisteredKey {
  readonly #client: Client;
  readonly #key: Bytes;
  readonly #value: RegisteredValue;
  readonly #ttlSeconds: number;
  readonly #onError: RegisterOptions['onError'];
  readonly #released = new AbortController();
  /** All leases that the key may have from this registration, oldest first. */
  #ownLeases: readonly HeldLease[] = [];
  /** The lease for the next write, or null if a new one is needed. */
  #lease: HeldLease | null = null;
  #isOverwritten = false;
  #isRepairDue = false;
  /** The running repair, if any. */
  #repairing: Promise<void> | null = null;

  constructor(client: Client, key: Bytes, value: Bytes, options: RegisterOptions) {
    this.#client = client;
    this.#key = key;
    this.#value = new RegisteredValue(value);
    this.#ttlSeconds = options.ttlSeconds ?? DEFAULT_TTL_SECONDS;
    this.#onError = options.onError;
  }

  async start(deadline: Deadline): Promise<void> {
    try {
      while (!(await this.#putUnconditionally(deadline))) this.#lease = null;
    } catch (error) {
      await deadline.cleanUp((options) => this.release(options));
      throw error;
    }
    this.#repairOnLoss(this.#lease!);
    void this.#retry(() => this.#followKey());
  }

  async release(options: CallOptions): Promise<void> {
    checkOptions(options, callOptions);
    this.#released.abort();
    // A grant may just have succeeded. A write that is still in transit fails once its lease is revoked.
    await this.#repairing;
    await Promise.all(this.#ownLeases.map((lease) => lease.release(options)));
    this.#ownLeases = [];
  }

  /** Returns false if the lease ended before the write, which then had no effect. */
  async #putUnconditionally(deadline: Deadline): Promise<boolean> {
    try {
      const { id } = await this.#holdNewLease(deadline.limits);
      const { registered } = this.#value;
      const { revision } = await this.#client.put(this.#key, registered, { ...deadline.limits, lease: id });
      this.#value.noteResponse({ lease: id, modRevision: revision, valueBytes: registered });
      return true;
    } catch (error) {
      if (!isLeaseGone(error) || deadline.remainingMs === 0) throw error;
      return false;
    }
  }

  async #holdNewLease(options: CallOptions): Promise<HeldLease> {
    const lease = await this.#client.holdLease(this.#ttlSeconds, options);
    this.#ownLeases = [...this.#ownLeases, lease].slice(-MAX_REMEMBERED_LEASES);
    this.#lease = lease;
    this.#value.noteGrant(lease.id);
    return lease;
  }

  #repairOnLoss(lease: HeldLease): void {
    const onLost = (): void => {
      if (this.#lease !== lease) return;
      this.#lease = null;
      this.#report(lease.lost.reason);
      this.#requestRepair();
    };
    if (lease.lost.aborted) onLost();
    else lease.lost.addEventListener('abort', onLost);
  }

  async #followKey(): Promise<void> {
    for await (const item of this.#client.follow({ key: this.#key, signal: this.#released.signal })) {
      this.#value.noteWatched(item);
      if (this.#isCurrent(item)) this.#isOverwritten = false;
      else this.#requestRepair();
    }
  }

  #isCurrent(item: KeyValue | null): boolean {
    return item !== null && item.lease === this.#lease?.id;
  }

  /** Runs one repair at a time, and another one if anything changes meanwhile. */
  #requestRepair(): void {
    this.#isRepairDue = true;
    this.#repairing ??= this.#repairWhileDue();
  }

  async #repairWhileDue(): Promise<void> {
    while (this.#isRepairDue) {
      this.#isRepairDue = false;
      await this.#retry(() => this.#repair());
    }
    this.#repairing = null;
  }

  async #repair(): Promise<void> {
    const { signal } = this.#released;
    // The followed state can be outdated, as after an outage.
    const item = await this.#read();
    this.#value.noteResponse(item);
    if (item !== null && !this.#ownLeases.some(({ id }) => id === item.lease)) return this.#noteOverwritten();
    this.#isOverwritten = false;
    if (this.#isCurrent(item)) return;
    let lease = this.#lease;
    if (lease === null) {
      lease = await this.#holdNewLease({ signal });
      this.#repairOnLoss(lease);
    }
    await this.#replace(item, lease.id);
  }

  async #replace(item: KeyValue | null, lease: string): Promise<void> {
    const valueBytes = this.#value.prepareWrite(item, lease);
    const txn = { if: compareUnchanged(this.#key, item), then: [operation.put(this.#key, valueBytes, { lease })] };
    try {
      const { succeeded, revision } = await this.#client.txn(txn, { signal: this.#released.signal });
      if (succeeded) this.#value.noteResponse({ lease, modRevision: revision, valueBytes });
      else this.#isRepairDue = true;
    } catch (error) {
      if (isLeaseGone(error)) this.#lease = null;
      throw error;
    }
  }

  /** Reads a range, because `get` takes the lease from a header, which a proxy may remove. */
  async #read(): Promise<KeyValue | null> {
    for await (const item of this.#client.range({ ...rangeOfKey(this.#key), signal: this.#released.signal }))
      return item;
    return null;
  }

  #noteOverwritten(): void {
    if (this.#isOverwritten) return;
    this.#isOverwritten = true;
    const message = `another client has overwritten '${toText(this.#key)}'; the registration resumes when that key is deleted`;
    this.#report(new QuorateError('precondition_failed', message));
  }

  /** Repeats `task` until it succeeds or the registration is released. Even a denied request can succeed later. */
  async #retry(task: () => Promise<void>): Promise<void> {
    const { signal } = this.#released;
    for (let pauseMs = FIRST_PAUSE_MS; !signal.aborted; pauseMs = Math.min(LONGEST_PAUSE_MS, 2 * pauseMs)) {
      try {
        return await task();
      } catch (error) {
        this.#report(error);
      }
      await waitMs(pauseMs * (0.5 + Math.random() / 2), signal).catch(() => undefined);
    }
  }

  #report(error: unknown): void {
    if (!this.#released.signal.aborted) reportError(this.#onError, error);
  }
}

function compareUnchanged(key: Bytes, item: KeyValue | null): ApiCompare[] {
  if (item === null) return [compare.absent(key)];
  // The revision is not enough, because a restore can give the same one to another client's write.
  return [compare.modRevision(key, '=', item.modRevision), { ...jsonField('key', key), lease: item.lease! }];
}
