/**
 * One snapshot transfer over the simulated network: offered, sent in chunks, then installed or rejected. It fails if
 * the connection is reset, a process dies, or the link is blocked for too long.
 */
import type { SnapshotOffer, SnapshotReceiver } from '../../../node/transport/types.ts';
import type { Links } from './links.ts';
import type { StreamEnd } from './stream.ts';

const GIVE_UP_AFTER_MS = 5000;

export class SnapshotTransfer {
  readonly #links: Links;
  readonly #from: StreamEnd;
  readonly #to: StreamEnd;
  readonly #offer: SnapshotOffer;
  readonly #chunks: (from: number) => AsyncIterable<Uint8Array>;
  readonly #broken = Promise.withResolvers<never>();
  #receiver: SnapshotReceiver | null = null;
  #isOver = false;

  constructor(
    links: Links,
    from: StreamEnd,
    to: StreamEnd,
    offer: SnapshotOffer,
    chunks: (from: number) => AsyncIterable<Uint8Array>,
  ) {
    this.#links = links;
    this.#from = from;
    this.#to = to;
    this.#offer = offer;
    this.#chunks = chunks;
    this.#broken.promise.catch(() => {});
  }

  isBetween(one: string, other: string): boolean {
    return this.touches(one) && this.touches(other);
  }

  touches(address: string): boolean {
    return this.#from.address === address || this.#to.address === address;
  }

  cut(reason: string): void {
    this.#broken.reject(new Error(`snapshot transfer aborted: ${reason}`));
  }

  /** Runs the transfer on the sender's side. Rejects if the transfer fails. */
  async run(): Promise<void> {
    this.#note('offered');
    try {
      await this.#hop(this.#from, this.#to);
      const from = this.#from.hello!.memberId;
      const receiver = await this.#atReceiver(async () => {
        const accepted = await this.#to.events!.snapshotOffered(from, this.#offer);
        this.#receiver = accepted;
        // If the transfer has already failed, notify a receiver that accepted it.
        if (this.#isOver) accepted?.aborted(new Error('the transfer was aborted before it started'));
        return accepted;
      });
      await this.#hop(this.#to, this.#from);
      if (receiver === null) throw new Error(`snapshot ${this.#offer.id} was declined`);
      await this.#send(receiver);
      await this.#hop(this.#to, this.#from);
      this.#note('installed');
    } catch (error) {
      this.#note(`failed: ${(error as Error).message}`);
      this.#abort(error as Error);
      throw error;
    }
  }

  async #send(receiver: SnapshotReceiver): Promise<void> {
    const chunks = this.#chunks(receiver.firstChunk)[Symbol.asyncIterator]();
    try {
      for (;;) {
        // A dead sender's disk returns no more chunks, and the receiver must be notified.
        const chunk = await Promise.race([chunks.next(), this.#broken.promise]);
        if (chunk.done === true) break;
        // Chunks use their own connection, which a harsh network resets instead of dropping a chunk.
        if (this.#links.random.chance(this.#links.settings.lossChance)) this.cut('connection reset');
        const bytes = Buffer.from(chunk.value);
        await this.#hop(this.#from, this.#to);
        this.#note(`chunk of ${bytes.length}`);
        await this.#atReceiver(() => receiver.chunk(bytes));
      }
    } finally {
      void chunks.return?.();
    }
    await this.#hop(this.#from, this.#to);
    await this.#atReceiver(() => {
      this.#isOver = true;
      return receiver.complete();
    });
  }

  /** Aborts the transfer, and notifies the receiver unless it already has all chunks. */
  #abort(error: Error): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const receiver = this.#receiver;
    if (receiver !== null) this.#to.life.after(this.#links.delayMs(), () => receiver.aborted(error));
  }

  #atReceiver<T>(action: () => Promise<T>): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    this.#to.life.deliver(() => void action().then(resolve, reject));
    return Promise.race([promise, this.#broken.promise]);
  }

  /** Resolves after one network hop, however long that takes. */
  #hop(from: StreamEnd, to: StreamEnd): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const { scheduler } = this.#links;
    const startedMs = scheduler.nowMs;
    const attempt = (): void => {
      if (!to.life.isAlive) this.cut('no response');
      else if (this.#receiver !== null && this.#links.heldSnapshotReceivers.has(to.address))
        scheduler.after(50, attempt);
      else if (!this.#links.isBlocked(from.address, to.address)) to.life.deliver(resolve);
      else if (scheduler.nowMs - startedMs > GIVE_UP_AFTER_MS) this.cut('timed out');
      else scheduler.after(50, attempt);
    };
    scheduler.after(this.#links.delayMs(), attempt);
    return Promise.race([promise, this.#broken.promise]);
  }

  #note(what: string): void {
    this.#links.trace.add(`snapshot ${this.#from.address}>${this.#to.address} ${this.#offer.id} ${what}`);
  }
}
