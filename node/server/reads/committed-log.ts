/**
 * Streams committed entries for archiving, in order, from any index that this member still has. The reader sets the
 * pace: at most one batch is buffered per reader, and later entries stay in the log.
 */

import type { Clock } from '../../../platform/runtime/clock.ts';
import { RequestError } from '../../../platform/runtime/request-error.ts';
import { encodeLogChunk } from '../../data-directory/log/chunk-codec.ts';
import type { RaftLog } from '../../data-directory/types.ts';
import { type Entry, NO_MEMBER, type RaftCore } from '../../raft/types.ts';
import { redactEntry } from '../../store/engine/index.ts';

/** The target size of a batch. A single large entry can exceed it. */
const CHUNK_BYTES = 256 * 1024;
/**
 * How long to collect new entries once the reader has reached the end of the log. One batch per write would be much
 * more expensive for a busy member.
 */
const GATHER_MS = 100;
/** After this long without entries, an empty batch shows that the stream is alive. */
const QUIET_MS = 5000;

export type CommittedLogDependencies = {
  readonly raft: Pick<RaftCore, 'status' | 'entriesFrom'>;
  /** The log on disk, which reaches further back than the log in memory. */
  readonly stored: Pick<RaftLog, 'read' | 'retainForArchiver'>;
  readonly clock: Clock;
};

export class CommittedLog {
  readonly #deps: CommittedLogDependencies;
  #isStopped = false;

  constructor(dependencies: CommittedLogDependencies) {
    this.#deps = dependencies;
  }

  /** Ends all streams. */
  stop(): void {
    this.#isStopped = true;
  }

  /** See `Member.readLog`. @param atEnd called whenever the reader has all entries; throws to end the stream */
  async read(from: number, signal: AbortSignal, atEnd: () => void): Promise<AsyncIterable<Buffer>> {
    // Reject a truncated index now, before the response has started.
    for await (const _ of this.#entries(from, atEnd)) break;
    return this.#pieces(this.#entries(from, atEnd), signal);
  }

  async *#pieces(batches: AsyncIterable<readonly Entry[]>, signal: AbortSignal): AsyncGenerator<Buffer> {
    const { clock, raft, stored } = this.#deps;
    void stored.retainForArchiver();
    let number = 1;
    let lastSentMs = Number.NEGATIVE_INFINITY;
    for await (const entries of batches) {
      if (signal.aborted || this.#isStopped) return;
      // An empty batch asserts that nothing was written, which a member without a leader cannot know.
      const isQuiet = clock.nowMs() - lastSentMs >= QUIET_MS && raft.status().leader !== NO_MEMBER;
      if (entries.length > 0 || isQuiet) {
        yield encodeLogChunk(entries.map(redacted), number++);
        lastSentMs = clock.nowMs();
      } else {
        await new Promise<void>((resolve) => void clock.after(GATHER_MS, resolve));
      }
    }
  }

  /** Yields the entries from an index on, in chunks. A chunk is empty while the log has no new entries. */
  async *#entries(from: number, atEnd: () => void): AsyncGenerator<readonly Entry[]> {
    const { raft, stored } = this.#deps;
    for (let next = from; ;) {
      const { firstIndex, applied } = raft.status();
      if (next > applied) atEnd();
      if (next >= firstIndex) {
        const entries = next > applied ? [] : raft.entriesFrom(next, CHUNK_BYTES).slice(0, applied - next + 1);
        yield entries;
        next += entries.length;
        continue;
      }
      const before = next;
      for await (const entries of stored.read(next, applied)) {
        if (entries[0]!.index > next) throw entriesGone(next, entries[0]!.index);
        yield entries;
        next += entries.length;
      }
      if (next === before) throw entriesGone(next, firstIndex);
    }
  }
}

function redacted(entry: Entry): Entry {
  return { ...entry, data: redactEntry(entry.data) };
}

function entriesGone(index: number, firstIndex: number): RequestError {
  const message =
    `entry ${index} has been truncated, and this member's log starts at ${firstIndex}: use another member, or ` +
    'take a new snapshot';
  return new RequestError('entries_gone', message, { first_index: firstIndex });
}
