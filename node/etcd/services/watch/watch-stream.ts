/** One `Watch` call, which multiplexes many store watches on one stream. */

import { takeWhile } from '../../../../platform/runtime/async-iteration.ts';
import type { Timer } from '../../../../platform/runtime/clock.ts';
import { RequestError } from '../../../../platform/runtime/request-error.ts';
import { LimitError } from '../../../admission/limit-error.ts';
import type { WatchAccount } from '../../../admission/watch-account.ts';
import { type AuthorizedMember, CertificateRequired, isRefusal } from '../../../server/auth/authorized-member.ts';
import type { Watch, WatchBatch, WatchOptions } from '../../../store/types.ts';
import { DeliveryLoop } from '../../../store/watch/index.ts';
import type { EtcdContext } from '../../context.ts';
import { etcdError, etcdText, requestErrorOf } from '../../errors.ts';
import type { Call } from '../../grpc/call.ts';
import type { Send } from '../../grpc/method.ts';
import { Code, codeName, GrpcError } from '../../grpc/status.ts';
import type { WatchCreateRequest, WatchRequest, WatchResponse } from '../../proto/watch-codec.ts';
import { toWatchOptions } from './create.ts';
import { fragmentsOf } from './fragments.ts';
import { JoinedEvents, RevisionTooLarge } from './joined-events.ts';
import { ProgressRequest } from './progress-request.ts';
import { WatchReplies } from './replies.ts';

type Watching = {
  readonly id: number;
  readonly watch: Watch;
  readonly startRevision: number;
  readonly isFragmented: boolean;
  readonly wantsProgress: boolean;
  /** Whether nothing was sent for this watch since the last progress interval. */
  isQuiet: boolean;
  /**
   * Whether to send a progress notification at the next progress mark. A progress mark is the store's report that this
   * watch has delivered all events through a revision.
   */
  isNotified: boolean;
  /**
   * The events collected so far, while a revision that spans several batches is being read. Null if the client accepts
   * fragments.
   */
  joined: JoinedEvents | null;
};

/** The watch ID of responses that apply to no watch or to all watches. */
const NO_WATCH = -1;
/** Bounds the memory of a client that never cancels its compacted watches. */
const MAX_COMPACTED_IDS = 256;
/** How soon a stream without events notices that its token no longer holds. */
const TOKEN_CHECK_INTERVAL_MS = 5000;

export class WatchStream {
  readonly #etcd: EtcdContext;
  readonly #member: AuthorizedMember;
  readonly #call: Call;
  readonly #account: WatchAccount;
  readonly #deliveries: DeliveryLoop<Watching>;
  readonly #replies: WatchReplies;
  readonly #watching = new Map<number, Watching>();
  /** IDs of watches ended by compaction. As in etcd, they remain in use until the client cancels them. */
  readonly #compacted = new Set<number>();
  #progress: ProgressRequest | null = null;
  #nextId = 0;
  #progressTimer: Timer | null = null;
  #tokenTimer: Timer | null = null;
  readonly #failed = Promise.withResolvers<never>();
  /** Whether the call has ended. A watch can fail the call while requests are still queued. */
  #isOver = false;
  #hasCancelRequest = false;
  /** Whether the stream's credential has been accepted, or the stream needed none when it opened. */
  #wasAdmitted: boolean;

  constructor(etcd: EtcdContext, call: Call, send: Send<WatchResponse>) {
    const { member } = etcd;
    this.#call = call;
    this.#account = member.admission.watches.newAccount(call.request.client);
    this.#deliveries = new DeliveryLoop(this.#account, {
      send: (watching, batch) => this.#deliver(watching, batch),
      fail: (watching, error) => this.#end(watching, error).catch(this.#failed.reject),
    });
    this.#etcd = etcd;
    this.#member = etcd.memberOf(call);
    this.#wasAdmitted = !member.auth().isEnabled;
    this.#replies = new WatchReplies(send);
  }

  /**
   * Serves the call until the client disconnects. A client that half-closes, such as a script, still receives events.
   */
  async serve(requests: AsyncIterable<WatchRequest>): Promise<void> {
    const gone = new Promise<void>((resolve) => this.#call.onAbort(() => resolve()));
    try {
      await Promise.race([
        this.#take(requests).then(() => (this.#outlivesHalfClose() ? gone : undefined)),
        this.#failed.promise,
      ]);
    } finally {
      this.#isOver = true;
      this.#progressTimer?.cancel();
      this.#tokenTimer?.cancel();
      for (const watching of this.#watching.values()) this.#forget(watching);
    }
  }

  /**
   * etcd never ends a half-closed stream, and eetcd relies on that after it cancels its watch. Other streams without
   * watches end, so that a script whose watch was refused does not hang.
   */
  #outlivesHalfClose(): boolean {
    return this.#watching.size > 0 || (this.#hasCancelRequest && this.#call.isGrpc && this.#etcd.hasEtcdFlags);
  }

  #take(requests: AsyncIterable<WatchRequest>): Promise<void> {
    return takeWhile(requests, async (request) => {
      if (this.#isOver) return false;
      if (request?.kind === 'Create') await this.#create(request);
      else if (request?.kind === 'Cancel') await this.#cancel(request.watchId);
      else if (request?.kind === 'Progress') this.#askProgress();
      return true;
    });
  }

  async #create(request: WatchCreateRequest): Promise<void> {
    const options = toWatchOptions(request, this.#account);
    if ('refused' in options) {
      return this.#refuse(options.refused === 'EmptyRange' ? 'mvcc: watcher range is empty' : etcdText('compacted'));
    }
    if (request.watchId !== 0 && this.#isTaken(request.watchId)) {
      return this.#refuse('mvcc: duplicate watch ID provided on the WatchStream');
    }
    const id = request.watchId === 0 ? this.#freeId() : request.watchId;
    const watch = await this.#watch(options);
    if (typeof watch === 'string') return this.#refuse(watch);
    if (this.#isOver) return watch.close();
    this.#wasAdmitted = true;
    if (this.#call.token !== undefined) this.#tokenTimer ??= this.#scheduleTokenCheck();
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
    this.#progress?.add(watch);
    if (request.progressNotify) this.#progressTimer ??= this.#scheduleNotifications();
    await this.#replies.send({ header: this.#etcd.header(watch.revision), watchId: id, created: true });
    this.#deliveries.add(watching);
  }

  /** Starts a watch. Returns the cancel reason if the caller may not read the whole range, or at the limit. */
  async #watch(options: WatchOptions): Promise<Watch | string> {
    try {
      return await this.#member.perform('watch', options);
    } catch (error) {
      // Ending the stream would make clientv3 recreate all its watches, and reach the limit again.
      if (error instanceof LimitError && error.limit === 'watches') return requestErrorOf(error, this.#call).message;
      const reason = this.#cancelReason(error);
      if (reason === null) throw error;
      return reason;
    }
  }

  /**
   * The reason for canceling one watch, or null if the error is about neither permissions nor a replaced cluster.
   * @throws GrpcError if the whole stream must end
   */
  #cancelReason(error: unknown): string | null {
    if (this.#needsNewLogin(error)) throw loginRequired(error);
    // After a retryable status, clientv3 would reconnect forever, and never report that its keys are outdated.
    if (error instanceof RequestError && error.code === 'replaced') return requestErrorOf(error, this.#call).message;
    return refusalIn(error, this.#call);
  }

  /**
   * A client cannot replace the token of an open stream, so a stream ends as a whole once its credential stops being
   * enough. The next stream was never admitted, so a client that repeats the credential gets a refusal, and not a loop.
   */
  #needsNewLogin(error: unknown): error is RequestError {
    // The next stream would count as admitted too, and no login provides a certificate.
    if (error instanceof CertificateRequired) return false;
    return this.#wasAdmitted && error instanceof RequestError && error.code === 'unauthenticated';
  }

  #scheduleTokenCheck(): Timer {
    return this.#etcd.member.admission.clock.after(TOKEN_CHECK_INTERVAL_MS, () => {
      this.#tokenTimer = this.#scheduleTokenCheck();
      try {
        this.#member.recheckWatcher();
      } catch (error) {
        // Each watch reports any other failure itself, with its next batch.
        if (this.#needsNewLogin(error)) this.#failed.reject(loginRequired(error));
      }
    });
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
    await this.#replies.send({ header: this.#etcd.header(), ...refusal });
  }

  async #cancel(watchId: number): Promise<void> {
    this.#hasCancelRequest = true;
    const watching = this.#watching.get(watchId);
    if (watching !== undefined) await this.#close(watching, { header: this.#etcd.header() });
    else if (this.#compacted.delete(watchId))
      await this.#replies.send({ header: this.#etcd.header(), watchId, canceled: true });
  }

  /** Ends one watch. A progress response waits for this, because the client would apply it to the watch. */
  async #close(watching: Watching, response: Omit<WatchResponse, 'watchId'>): Promise<void> {
    this.#forget(watching);
    await this.#replies.send({ ...response, watchId: watching.id, canceled: true });
    this.#progress?.remove(watching.watch);
    await this.#reportProgress();
  }

  #deliver(watching: Watching, batch: WatchBatch | null): Promise<void> | undefined {
    if (!this.#isOpen(watching)) return undefined;
    // The watch ended without being closed here, so the member is stopping.
    if (batch === null) throw etcdError('stopped');
    return batch.events.length === 0 ? this.#marked(watching, batch) : this.#sendEvents(watching, batch);
  }

  /** Cancels a watch that has failed. Rejects if the error ends the whole stream. */
  async #end(watching: Watching, error: unknown): Promise<void> {
    if (!this.#isOpen(watching)) return;
    const cancelReason = this.#cancelReason(error);
    if (cancelReason !== null) return this.#close(watching, { header: this.#etcd.header(), cancelReason });
    const end = this.#endOfHistory(error);
    if (end === null) {
      // A later batch or progress report would hide the gap from the client.
      this.#isOver = true;
      throw error;
    }
    if (this.#compacted.size < MAX_COMPACTED_IDS) this.#compacted.add(watching.id);
    await this.#close(watching, { header: this.#etcd.header(0), ...end });
  }

  /**
   * If the watch cannot continue without a gap, returns the response fields that make the client reread its keys.
   * Otherwise returns null. Clients do that only if `compactRevision` is set, so a revision that is too large is
   * reported as compacted too.
   */
  #endOfHistory(error: unknown): Pick<WatchResponse, 'compactRevision' | 'cancelReason'> | null {
    if (error instanceof RevisionTooLarge) {
      return { compactRevision: error.revision + 1, cancelReason: `etcdserver: ${error.message}` };
    }
    if (!(error instanceof RequestError) || error.code !== 'compacted') return null;
    // As in etcd, the response has no cancel reason.
    return { compactRevision: error.detail.compacted_revision ?? this.#etcd.member.position().compactedRevision };
  }

  #sendEvents(watching: Watching, batch: WatchBatch): Promise<void> | undefined {
    watching.isQuiet = false;
    if (watching.isFragmented) return this.#sendFragments(watching, batch);
    if (batch.isContinued === true || watching.joined !== null) return this.#join(watching, batch);
    const { revision, events } = batch;
    return this.#replies.send({ header: this.#etcd.header(revision), watchId: watching.id, events });
  }

  /**
   * Combines the batches of a revision into one message. etcd clients resume after the revision of the last event
   * received, so a disconnect between two messages of one revision would lose events.
   */
  #join(watching: Watching, { revision, events, isContinued }: WatchBatch): Promise<void> | undefined {
    const { memory } = this.#etcd.member.admission;
    const maxBytes = Math.min(this.#call.maxReplyBytes, memory.maxOversizedBytes);
    watching.joined ??= new JoinedEvents(revision, memory.reserve(this.#account.client, 'response'), maxBytes);
    watching.joined.add(events);
    if (isContinued === true) return undefined;
    const joined = watching.joined.take();
    watching.joined = null;
    return this.#replies.send({ header: this.#etcd.header(revision), watchId: watching.id }, joined);
  }

  /** Sends all fragments at once, so that they count toward the client's turn and the memory budget. */
  #sendFragments({ id: watchId }: Watching, { revision, events, isContinued }: WatchBatch): Promise<void> | undefined {
    const header = this.#etcd.header(revision);
    const parts = fragmentsOf(events, this.#etcd.limits.maxRequestBytes);
    return allSent(
      parts.map((part, n) =>
        this.#replies.send({ header, watchId, events: part, fragment: isContinued === true || n < parts.length - 1 }),
      ),
    );
  }

  #askProgress(): void {
    if (this.#progress !== null) this.#progress.isRepeated = true;
    else if (this.#watching.size > 0) {
      this.#progress = new ProgressRequest(this.#etcd.header().revision);
      for (const { watch } of this.#watching.values()) this.#progress.add(watch);
    }
  }

  /** Handles a progress mark: the watch has delivered all events through `revision`. */
  #marked(watching: Watching, { revision }: WatchBatch): Promise<void> | undefined {
    // As in etcd, a watch that starts at a future revision gets no notification.
    const isNotified = watching.isNotified && revision >= watching.startRevision;
    watching.isNotified = false;
    const sending = isNotified
      ? this.#replies.send({ header: this.#etcd.header(revision), watchId: watching.id })
      : undefined;
    this.#progress?.marked(watching.watch, revision);
    return allSent([sending, this.#reportProgress()]);
  }

  /**
   * Responds to a progress request for all watches. As in etcd, sends nothing while any watch waits for a future
   * revision.
   */
  #reportProgress(): Promise<void> | undefined {
    const progress = this.#progress;
    if (this.#isOver || progress?.revision == null) return undefined;
    const { revision, isRepeated } = progress;
    // While one watch was behind, another may have sent later events.
    const isOutdated = revision < this.#replies.highestRevision;
    this.#progress = null;
    if (isOutdated || isRepeated) this.#askProgress();
    if (isOutdated || this.#watching.size === 0) return undefined;
    for (const { startRevision } of this.#watching.values()) if (startRevision > revision) return undefined;
    return this.#replies.send({ header: this.#etcd.header(revision), watchId: NO_WATCH });
  }

  #scheduleNotifications(): Timer {
    return this.#etcd.member.admission.clock.after(this.#etcd.limits.watchProgressIntervalMs, () => this.#notify());
  }

  #notify(): void {
    this.#progressTimer = this.#scheduleNotifications();
    for (const watching of this.#watching.values()) {
      if (watching.wantsProgress && watching.isQuiet) {
        watching.isNotified = true;
        watching.watch.requestProgress();
      }
      watching.isQuiet = true;
    }
  }

  #isOpen(watching: Watching): boolean {
    return !this.#isOver && this.#watching.get(watching.id) === watching;
  }

  #forget(watching: Watching): void {
    this.#watching.delete(watching.id);
    watching.watch.close();
    watching.joined?.take();
  }
}

/** After this status, clientv3 logs in again, and either resumes its watches or reports why the login failed. */
function loginRequired({ message }: RequestError): GrpcError {
  return new GrpcError(Code.Unavailable, `etcdserver: the watch stream needs a new login: ${message}`);
}

/** Returns a promise only under backpressure, because a promise ends the stream's turn. */
function allSent(sends: readonly (Promise<void> | undefined)[]): Promise<void> | undefined {
  const blocked = sends.filter((sending) => sending !== undefined);
  return blocked.length > 0 ? Promise.all(blocked).then(() => undefined) : undefined;
}

/**
 * Formats a permission error as a cancel reason. clientv3 matches this exact text to decide whether to retry with a new
 * token. Returns null for other errors.
 */
function refusalIn(error: unknown, call: Call): string | null {
  if (!isRefusal(error)) return null;
  const { code, message } = requestErrorOf(error, call);
  return `rpc error: code = ${codeName(code)} desc = ${message}`;
}
