/** Records all watch responses of one side during a run, per watch. */

import type { Message } from '../../../node/etcd/testing/grpc-client.ts';
import type { Stream } from '../../../standby/grpc/grpc-connection.ts';
import type { Side } from './side.ts';

type Reported = {
  readonly request: Message;
  /** The watch's start revision. */
  readonly start: bigint;
  /** Whether the start revision is already compacted. */
  readonly isLost: boolean;
  readonly events: Message[];
  /** The responses that ended the watch: a compaction, a cancellation, or both in sequence. */
  readonly ends: Message[];
};

/** How long to wait for an expected response on a busy machine. */
const TIMEOUT_MS = 20_000;
const ALL = 1000n;
const ZERO = Buffer.from([0]);

export class WatchLog {
  readonly #side: Side;
  readonly #stream: Stream<Message, Message>;
  readonly #reported = new Map<bigint, Reported>();
  /** Ended watches, whose IDs may be reused. */
  readonly #ended: Reported[] = [];
  readonly #created: Message[] = [];
  #failure: Error | null = null;
  #wake: () => void = () => {};
  compacted: bigint;

  /** Opens a stream with one watch on all keys. */
  static async open(side: Side): Promise<WatchLog> {
    const log = new WatchLog(side);
    await log.create({ key: ZERO, range_end: ZERO, watch_id: Number(ALL), start_revision: { at: 1 } });
    return log;
  }

  private constructor(side: Side) {
    this.#side = side;
    this.#stream = side.watch();
    this.compacted = side.base;
    void this.#read();
  }

  async create(request: Message): Promise<unknown> {
    const wanted = this.#side.absolute(request);
    const count = this.#created.length;
    this.#stream.send({ create_request: wanted });
    const response = await this.#until(`the answer to ${JSON.stringify(request)}`, () => this.#created[count] ?? null);
    if (response['canceled'] !== true) {
      const asked = BigInt(wanted['start_revision'] ?? 0);
      const start = asked === 0n ? response['header'].revision + 1n : asked;
      const isLost = start < this.compacted;
      const reported: Reported = { request: wanted, start, isLost, events: [], ends: [] };
      this.#take(response['watch_id'], reported);
      // Wait for the watch to end. etcd checks for compacted watches only once per second, and until then the watch
      // could be canceled or see a later compaction.
      if (isLost) await this.#until(`the end of watch ${response['watch_id']}`, () => reported.ends[0] ?? null);
    }
    return this.#side.relative(response);
  }

  async cancel(id: bigint): Promise<void> {
    const reported = this.#reported.get(id);
    this.#stream.send({ cancel_request: { watch_id: id } });
    if (reported === undefined) return;
    const count = reported.ends.length;
    await this.#until(`watch ${id} to end`, () => reported.ends[count] ?? null);
    this.#reported.delete(id);
    this.#ended.push(reported);
  }

  /** Waits until all events through this revision have been delivered. */
  async settled(revision: bigint): Promise<void> {
    const all = this.#reported.get(ALL)!.events;
    const last = (): bigint => all.at(-1)?.['kv'].mod_revision ?? this.#side.base;
    await this.#until(`the events of revision ${revision}`, () => (last() >= revision ? true : null));
    for (const [id, reported] of this.#reported) {
      await this.#until(`all events of watch ${id}`, () => {
        if (reported.isLost) return true;
        const expected = all.filter((event) => isOf(event, reported)).length;
        return reported.events.length >= expected ? true : null;
      });
    }
  }

  /** Ends the stream. */
  finish(): unknown {
    this.#stream.close();
    const watches = [...this.#ended, ...this.#reported.values()];
    return watches.map(({ events, ends }) => this.#side.relative({ events, ends }));
  }

  async #read(): Promise<void> {
    try {
      for await (const response of this.#stream.replies) {
        const reported = this.#reported.get(response['watch_id']);
        if (response['created'] === true) this.#created.push(response);
        else if (reported === undefined) this.#early.push(response);
        else this.#note(reported, response);
        this.#wake();
      }
      this.#fail(new Error('the watch stream ended'));
    } catch (error) {
      this.#fail(error as Error);
    }
  }

  /** Messages that arrived before `create` resumed. */
  readonly #early: Message[] = [];

  #take(id: bigint, reported: Reported): void {
    this.#reported.set(id, reported);
    for (const response of this.#early.splice(0)) this.#note(reported, response);
  }

  #note(reported: Reported, response: Message): void {
    reported.events.push(...response['events']);
    if (response['canceled'] === true) reported.ends.push(response);
  }

  async #until<T>(what: string, look: () => T | null): Promise<T> {
    const deadline = setTimeout(() => this.#fail(new Error(`timed out waiting for ${what}`)), TIMEOUT_MS);
    try {
      for (;;) {
        const found = look();
        if (found !== null) return found;
        if (this.#failure !== null) throw this.#failure;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
      }
    } finally {
      clearTimeout(deadline);
    }
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#wake();
  }
}

function isOf({ type, kv }: Message, { request, start }: Reported): boolean {
  const filters = request['filters'] ?? [];
  if (kv.mod_revision < start || filters.includes(type)) return false;
  const key: Buffer = request['key'].length === 0 ? ZERO : request['key'];
  const end: Buffer = request['range_end'] ?? Buffer.alloc(0);
  if (end.length === 0) return key.equals(kv.key);
  return key.compare(kv.key) <= 0 && (end.equals(ZERO) || end.compare(kv.key) > 0);
}
