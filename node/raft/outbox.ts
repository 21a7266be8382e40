/** Accumulates the Raft core's output until the caller of `Raft.takeOutput` collects it. */
import type { MemberId, Message, RaftEvent, ReadReady } from './types.ts';

const NOTHING: readonly never[] = Object.freeze([]);

/** A list that is taken as a whole and then starts empty again. Taking an empty list does not allocate. */
export class Outgoing<T> {
  #items: T[] | null = null;

  get isEmpty(): boolean {
    return this.#items === null;
  }

  push(item: T): void {
    if (this.#items === null) this.#items = [item];
    else this.#items.push(item);
  }

  take(): readonly T[] {
    const items = this.#items;
    if (items === null) return NOTHING;
    this.#items = null;
    return items;
  }
}

export class Outbox {
  /** Messages that can be sent immediately, because they depend on no unpersisted state. */
  readonly messages: Outgoing<Message> = new Outgoing();
  /** Messages that must wait until state is durable: votes, append acknowledgements and vote requests. */
  readonly replies: Outgoing<Message> = new Outgoing();
  readonly reads: Outgoing<ReadReady> = new Outgoing();
  readonly droppedReads: Outgoing<number> = new Outgoing();
  readonly snapshotsNeeded: Outgoing<MemberId> = new Outgoing();
  readonly events: Outgoing<RaftEvent> = new Outgoing();

  get isEmpty(): boolean {
    return (
      this.messages.isEmpty &&
      this.replies.isEmpty &&
      this.reads.isEmpty &&
      this.droppedReads.isEmpty &&
      this.snapshotsNeeded.isEmpty &&
      this.events.isEmpty
    );
  }
}
