/** One request that carries several calls. Each call ends on its own, and the request when no call waits for it. */

import { type ApiBatchCall, type ApiBatchResult, BATCH_CONTENT_TYPE, SEND_SINGLY_STATUS } from '../api/batch.ts';
import type { AttemptTimer } from './attempt-timer.ts';
import { encodeFrame, FrameReader } from './batch-frames.ts';
import { describeConnectionFailure } from './connection-errors.ts';
import { HeaderList } from './header-list.ts';
import { discardBody, type PartsReader, READ_PARTS, readParts } from './response-body.ts';
import type { UploadTimer } from './uplink.ts';

/** The call needs a request of its own. `MayHaveRun`: the member may have run it as part of the batch. */
export type Unbatched = 'NotRun' | 'MayHaveRun';

export type QueuedCall = {
  readonly entry: ApiBatchCall;
  readonly body: Uint8Array;
  readonly timer: AttemptTimer;
  readonly resolve: (outcome: Response | Unbatched) => void;
  readonly reject: (reason: unknown) => void;
};

export type SendBatch = (body: Uint8Array<ArrayBuffer>, signal: AbortSignal, timer: UploadTimer) => Promise<Response>;

const decoder = new TextDecoder();

export class Batch implements UploadTimer {
  /** The calls that wait for a result, by their index in the request. */
  readonly #pending: Map<number, QueuedCall>;
  readonly #controller = new AbortController();
  readonly #callCount: number;
  #resultCount = 0;

  constructor(calls: readonly QueuedCall[]) {
    this.#pending = new Map(calls.entries());
    this.#callCount = calls.length;
    for (const [index, { timer, reject }] of this.#pending) {
      timer.onAbort = (reason) => {
        reject(reason);
        this.#pending.delete(index);
        this.#abortIfUnwanted();
      };
    }
  }

  /** Never rejects. @param onEnd learns whether the route works, before any call falls back to its own request */
  async run(send: SendBatch, onEnd: (hasWorked: boolean) => void): Promise<void> {
    const calls = [...this.#pending.values()];
    let fallback: Unbatched = 'MayHaveRun';
    let hasWorked = false;
    try {
      const frame = encodeFrame(
        calls.map(({ entry }) => entry),
        calls.map(({ body }) => body),
      );
      const response = await send(frame, this.#controller.signal, this);
      if (response.ok && response.headers.get('content-type')?.startsWith(BATCH_CONTENT_TYPE)) {
        await this.#readResults(response);
        hasWorked = this.#pending.size === 0;
      } else {
        if (response.status >= 400 && response.status < 500) fallback = 'NotRun';
        discardBody(response);
      }
    } catch (exception) {
      // A member that has responded is not at fault if the remaining calls were canceled.
      hasWorked = this.#controller.signal.aborted && this.#resultCount > 0;
      if (!describeConnectionFailure(exception, '').wasConnected) fallback = 'NotRun';
      this.#controller.abort(exception);
    }
    onEnd(hasWorked);
    for (const { resolve } of this.#pending.values()) resolve(fallback);
  }

  async #readResults(response: Response): Promise<void> {
    const isClosing = response.headers.get('connection') === 'close';
    const frames = new FrameReader((result, body) => {
      const call = this.#pending.get(result.call);
      if (result.status === SEND_SINGLY_STATUS) call?.resolve('MayHaveRun');
      else call?.resolve(new BatchedResponse(result, body, isClosing) as unknown as Response);
      this.#pending.delete(result.call);
      this.#resultCount++;
    });
    await readParts(response, (part) => {
      frames.push(part);
      // On a slow link, a result waits behind those of the other calls.
      for (const { timer } of this.#pending.values()) timer.noteData();
      this.#abortIfUnwanted();
    });
  }

  /** The result of a canceled call may never arrive, and the request would keep the process alive. */
  #abortIfUnwanted(): void {
    if (this.#pending.size === 0 && this.#resultCount < this.#callCount) this.#controller.abort();
  }

  get isQuiet(): boolean {
    return this.#pending.values().some(({ timer }) => timer.isQuiet);
  }

  noteUpload(idleMs: number): void {
    for (const { timer } of this.#pending.values()) timer.noteUpload(idleMs);
  }

  noteUnseenUpload(): void {
    for (const { timer } of this.#pending.values()) timer.noteUnseenUpload();
  }
}

/** The part of `Response` that a batchable call reads. */
class BatchedResponse implements PartsReader {
  readonly status: number;
  readonly ok: boolean;
  readonly headers: HeaderList;
  readonly #body: Uint8Array;

  constructor({ status, headers }: ApiBatchResult, body: Uint8Array, isClosing: boolean) {
    this.status = status;
    this.ok = status >= 200 && status < 300;
    this.headers = new HeaderList(isClosing ? [...headers, 'connection', 'close'] : headers);
    this.#body = body;
  }

  async json(): Promise<unknown> {
    return JSON.parse(decoder.decode(this.#body));
  }

  async [READ_PARTS](onPart: (part: Uint8Array) => void): Promise<void> {
    onPart(this.#body);
  }
}
