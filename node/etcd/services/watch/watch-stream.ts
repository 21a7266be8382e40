/**
 * One `Watch` call with its many watches. Each is a watch of the store, which is pulled only as fast as the caller
 * reads, so that the memory held for a slow caller stays bounded. The events of all of them go out on the one stream.
 */

import { RequestError } from '../../../server/request-error.ts';
import type { Member } from '../../../server/types.ts';
import type { Watch, WatchBatch, WatchOptions } from '../../../store/types.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError, etcdText, requestErrorOf } from '../../errors.ts';
import type { Call } from '../../grpc/call.ts';
import type { Send } from '../../grpc/method.ts';
import { Code, codeName, GrpcError } from '../../grpc/status.ts';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../../proto/watch-codec.ts';
import { toWatchOptions } from './create.ts';
import { fragmentsOf } from './fragments.ts';
import { JoinedEvents, RevisionTooLarge } from './joined-events.ts';
import { WatchReplies } from './replies.ts';

type Watching = {
  readonly id: number;
  readonly watch: Watch;
  readonly startRevision: number;
  readonly isFragmented: boolean;
  readonly wantsProgress: boolean;
  /** Whether nothing was sent to this watch since the last round of progress. */
  isQuiet: boolean;
  /** Whether the caller is to be told how far this watch is, when its mark comes. */
  isNotified: boolean;
  /** What has come of a revision whose events come in several batches; null for a caller that takes fragments. */
  joined: JoinedEvents | null;
};

/** Refusals because a right is missing: they end the one watch, and no other of the stream. */
const refusals: ReadonlySet<string> = new Set(['unauthenticated', 'auth_outdated', 'permission_denied']);
/** The watch id of answers that concern no watch, or all of them. */
const NO_WATCH = -1;

export class WatchStream {
  readonly #etcd: EtcdContext;
  readonly #member: Member;
  readonly #send: Send<WatchResponse>;
  readonly #watching = new Map<number, Watching>();
  /** Ids of watches that a compaction has ended. As in etcd they stay taken until the caller cancels them. */
  readonly #compacted = new Set<number>();
  /**
   * The watches whose marks are awaited before the caller can be told how far all of them are; null while it does not
   * ask.
   */
  #unmarked: Set<Watching> | null = null;
  #lowestMark = 0;
  #nextId = 0;
  #progressTimer: NodeJS.Timeout | null = null;
  readonly #failed = Promise.withResolvers<never>();
  /** Whether the call has ended. A watch may have failed it while further requests waited. */
  #isOver = false;
  readonly #wasOpenedBeforeAuth: boolean;

  /** @param member the member with the rights of the caller */
  constructor(etcd: EtcdContext, member: Member, send: Send<WatchResponse>) {
    this.#etcd = etcd;
    this.#member = member;
    this.#wasOpenedBeforeAuth = !member.auth().isEnabled;
    this.#send = new WatchReplies(send).send;
  }

  /**
   * Serves the call until the caller has gone. One that has no more to ask, such as a script, still wants to be told
   * what it watches.
   */
  async serve(requests: AsyncIterable<WatchRequest>, call: Call): Promise<void> {
    const gone = new Promise<void>((resolve) => call.onAbort(() => resolve()));
    try {
      await Promise.race([
        this.#take(requests, call).then(() => (this.#watching.size > 0 ? gone : undefined)),
        this.#failed.promise,
      ]);
    } finally {
      this.#isOver = true;
      if (this.#progressTimer !== null) clearInterval(this.#progressTimer);
      for (const { watch } of this.#watching.values()) watch.close();
      this.#watching.clear();
    }
  }

  async #take(requests: AsyncIterable<WatchRequest>, call: Call): Promise<void> {
    for await (const request of requests) {
      if (this.#isOver) return;
      if (request?.kind === 'Create') await this.#create(request, call);
      else if (request?.kind === 'Cancel') await this.#cancel(request.watchId);
      else if (request?.kind === 'Progress') this.#askProgress();
    }
  }

  async #create(request: WatchCreateRequest, call: Call): Promise<void> {
    const options = toWatchOptions(request);
    if ('refused' in options) {
      return this.#refuse(options.refused === 'EmptyRange' ? 'mvcc: watcher range is empty' : etcdText('compacted'));
    }
    if (request.watchId !== 0 && this.#isTaken(request.watchId)) {
      return this.#refuse('mvcc: duplicate watch ID provided on the WatchStream');
    }
    const id = request.watchId === 0 ? this.#freeId() : request.watchId;
    const watch = await this.#watch(options, call);
    if (typeof watch === 'string') return this.#refuse(watch);
    if (this.#isOver) return watch.close();
    const watching: Watching = {
      id,
      watch,
      startRevision: options.startRevision,
      isFragmented: request.fragment,
      wantsProgress: request.progressNotify,
      isQuiet: true,
      isNotified: false,
      joined: null,
    };
    this.#watching.set(id, watching);
    if (request.progressNotify) this.#startProgress();
    await this.#send({ header: this.#etcd.header(watch.revision), watchId: id, created: true });
    this.#deliver(watching, call).catch(this.#failed.reject);
  }

  /** Begins a watch. A text says why the caller may not read all of these keys. */
  async #watch(options: WatchOptions, call: Call): Promise<Watch | string> {
    try {
      return await this.#member.watch(options);
    } catch (error) {
      const reason = this.#cancelReason(error, call);
      if (reason === null) throw error;
      return reason;
    }
  }

  /**
   * The reason for canceling one watch, or null if the error is not about permissions.
   *
   * A client gets no token while authentication is disabled, and it cannot add one to an open stream. So if authentication was enabled
   * later, the whole stream ends with a retryable status: clientv3 then logs in, reconnects and resumes its watches.
   *
   * @throws GrpcError
   */
  #cancelReason(error: unknown, call: Call): string | null {
    if (this.#wasOpenedBeforeAuth && error instanceof RequestError && error.code === 'unauthenticated')
      throw new GrpcError(Code.Unavailable, 'etcdserver: authentication was enabled; log in and resume the watch');
    return refusalIn(error, call);
  }

  #freeId(): number {
    while (this.#isTaken(this.#nextId)) this.#nextId += 1;
    this.#nextId += 1;
    return this.#nextId - 1;
  }

  #isTaken(watchId: number): boolean {
    return this.#watching.has(watchId) || this.#compacted.has(watchId);
  }

  async #refuse(cancelReason: string): Promise<void> {
    const refusal = { watchId: NO_WATCH, created: true, canceled: true, cancelReason };
    await this.#send({ header: this.#etcd.header(), ...refusal });
  }

  async #cancel(watchId: number): Promise<void> {
    const watching = this.#watching.get(watchId);
    if (watching !== undefined) {
      this.#forget(watching);
      watching.watch.close();
    } else if (!this.#compacted.delete(watchId)) {
      return;
    }
    await this.#send({ header: this.#etcd.header(), watchId, canceled: true });
  }

  async #deliver(watching: Watching, call: Call): Promise<void> {
    const { watch } = watching;
    try {
      for (;;) {
        const next = watch.next();
        const batch = next instanceof Promise ? await next : next;
        if (!this.#isOpen(watching)) return;
        if (batch === null) break;
        const isSending =
          batch.events.length === 0 ? this.#marked(watching, batch) : this.#sendEvents(watching, batch, call);
        if (isSending !== undefined) await isSending;
      }
      // The watch has ended and we have not closed it, so the member is ending it.
      if (this.#isOpen(watching)) throw etcdError('stopped');
    } catch (error) {
      if (!this.#isOpen(watching)) return;
      const cancelReason = this.#cancelReason(error, call);
      if (cancelReason !== null) {
        this.#forget(watching);
        await this.#send({ header: this.#etcd.header(), watchId: watching.id, canceled: true, cancelReason });
        return;
      }
      const end = this.#endOfHistory(error);
      if (end === null) throw error;
      this.#forget(watching);
      this.#compacted.add(watching.id);
      await this.#send({ header: this.#etcd.header(0), watchId: watching.id, canceled: true, ...end });
    } finally {
      watching.joined?.take();
      watch.close();
    }
  }

  /**
   * What tells the caller to read its keys anew, and to watch from `compactRevision` on; null for errors after which it need not.
   * Clients tell this from other ends by `compactRevision` alone.
   */
  #endOfHistory(error: unknown): Pick<WatchResponse, 'compactRevision' | 'cancelReason'> | null {
    if (error instanceof RevisionTooLarge) {
      return { compactRevision: error.revision + 1, cancelReason: `etcdserver: ${error.message}` };
    }
    if (!(error instanceof RequestError) || error.code !== 'compacted') return null;
    // As in etcd the answer has no reason.
    return { compactRevision: error.detail.compacted_revision ?? this.#etcd.member.position().compactedRevision };
  }

  #sendEvents(watching: Watching, batch: WatchBatch, call: Call): Promise<void> | undefined {
    watching.isQuiet = false;
    if (watching.isFragmented) return this.#sendFragments(watching, batch);
    if (batch.isContinued === true || watching.joined !== null) return this.#join(watching, batch, call);
    const { revision, events } = batch;
    return this.#send({ header: this.#etcd.header(revision), watchId: watching.id, events });
  }

  /**
   * Joins the batches of a revision to one message. etcd's clients go on after the revision of the last event that they got, so one
   * that lost its connection between two messages of a revision would miss the rest of it.
   */
  #join(watching: Watching, { revision, events, isContinued }: WatchBatch, call: Call): Promise<void> | undefined {
    const breakOff = (): void => this.#failed.reject(etcdError('overloaded'));
    watching.joined ??= new JoinedEvents(revision, this.#member.responseBudget, call.maxReplyBytes, breakOff);
    watching.joined.add(events);
    if (isContinued === true) return undefined;
    const joined = watching.joined.take();
    watching.joined = null;
    return this.#send({ header: this.#etcd.header(revision), watchId: watching.id }, joined);
  }

  async #sendFragments(watching: Watching, { revision, events, isContinued }: WatchBatch): Promise<void> {
    const { id: watchId } = watching;
    const header = this.#etcd.header(revision);
    const parts = fragmentsOf(events, this.#etcd.limits.maxRequestBytes);
    for (const [n, part] of parts.entries()) {
      await this.#send({ header, watchId, events: part, fragment: isContinued === true || n < parts.length - 1 });
      // A watch that was cancelled must not begin fragments that nothing ends.
      if (!this.#isOpen(watching)) return;
    }
  }

  /** Asks every watch for a mark, which comes after all that it has yet to deliver. */
  #askProgress(): void {
    if (this.#unmarked !== null || this.#watching.size === 0) return;
    this.#unmarked = new Set(this.#watching.values());
    this.#lowestMark = Number.MAX_SAFE_INTEGER;
    for (const { watch } of this.#unmarked) watch.requestProgress();
  }

  /** Takes a mark: everything through `revision` was delivered to this watch. */
  async #marked(watching: Watching, { revision }: WatchBatch): Promise<void> {
    if (watching.isNotified) {
      watching.isNotified = false;
      // As in etcd a watch that waits for a revision of the future is told nothing.
      if (revision >= watching.startRevision) {
        await this.#send({ header: this.#etcd.header(revision), watchId: watching.id });
      }
    }
    if (this.#unmarked === null || !this.#unmarked.delete(watching)) return;
    this.#lowestMark = Math.min(this.#lowestMark, revision);
    await this.#tellProgress();
  }

  /**
   * Tells the caller how far all watches are. As in etcd it is told nothing while one of them waits for a revision of
   * the future.
   */
  async #tellProgress(): Promise<void> {
    if (this.#unmarked === null || this.#unmarked.size > 0) return;
    this.#unmarked = null;
    const revision = this.#lowestMark;
    for (const { startRevision } of this.#watching.values()) if (startRevision > revision) return;
    if (this.#watching.size > 0) await this.#send({ header: this.#etcd.header(revision), watchId: NO_WATCH });
  }

  #startProgress(): void {
    this.#progressTimer ??= setInterval(() => this.#notify(), this.#etcd.limits.watchProgressIntervalMs).unref();
  }

  #notify(): void {
    for (const watching of this.#watching.values()) {
      if (watching.wantsProgress && watching.isQuiet) {
        watching.isNotified = true;
        watching.watch.requestProgress();
      }
      watching.isQuiet = true;
    }
  }

  #isOpen(watching: Watching): boolean {
    return this.#watching.get(watching.id) === watching;
  }

  #forget(watching: Watching): void {
    this.#watching.delete(watching.id);
    if (this.#unmarked?.delete(watching)) this.#tellProgress()?.catch(this.#failed.reject);
  }
}

/**
 * The reason for a refusal because a right is missing, in the words that clientv3 looks for to come back with a new
 * token; null for any other error.
 */
function refusalIn(error: unknown, call: Call): string | null {
  if (!(error instanceof RequestError && refusals.has(error.code))) return null;
  const { code, message } = requestErrorOf(error, call);
  return `rpc error: code = ${codeName(code)} desc = ${message}`;
}
