/**
 * Receives a snapshot: verifies each chunk and writes it to a staged state, a new database that is not in use yet. The
 * chunks consist of rows (key-value pairs).
 */
import { isDeepStrictEqual } from 'node:util';
import type { EngineReader, Row } from '../store/engine/index.ts';
import type { Membership } from '../store/types.ts';
import { SnapshotDamaged } from './errors.ts';
import {
  afterChunk,
  CHAIN_BEGIN,
  type ChainPosition,
  type ChunkContent,
  decodeChunk,
} from './snapshot-format/chunks.ts';
import type { StagedState } from './state-directories.ts';
import type { IncomingSnapshot, SnapshotHeader } from './types.ts';

/** A state's position and membership, as stored in its own rows. */
export type StateDescription = { readonly index: number; readonly term: number; readonly membership: Membership };

/** Builds a state from the contents of snapshot chunks. */
export type ArrivingState = {
  take(rows: readonly Row[]): Promise<void>;
  /** Resolves when the state is durable. */
  finish(): Promise<StagedState>;
  close(): Promise<void>;
  /** Closes the state and removes its directory. */
  drop(): Promise<void>;
};

export function receiveRows(staged: StagedState): ArrivingState {
  const { engine } = staged;
  return {
    take: (rows) => engine.write(rows.map(({ key, value }) => ({ kind: 'Put', key, value }))),
    finish: async () => {
      await engine.flush();
      return staged;
    },
    close: () => engine.close(),
    drop: () => staged.drop(),
  };
}

export class StagedSnapshot implements IncomingSnapshot {
  readonly id: string;
  readonly header: SnapshotHeader;
  readonly #arriving: ArrivingState;
  readonly #describe: (reader: EngineReader) => Promise<StateDescription>;
  #staged: StagedState | null = null;
  #at: ChainPosition = CHAIN_BEGIN;
  #phase: 'Receiving' | 'Complete' | 'Finished' | 'Gone' = 'Receiving';

  constructor(
    id: string,
    header: SnapshotHeader,
    arriving: ArrivingState,
    describe: (reader: EngineReader) => Promise<StateDescription>,
  ) {
    this.id = id;
    this.header = header;
    this.#arriving = arriving;
    this.#describe = describe;
  }

  get chunkCount(): number {
    return this.#at.number;
  }

  get phase(): 'Receiving' | 'Complete' | 'Finished' | 'Gone' {
    return this.#phase;
  }

  async write(chunk: Uint8Array): Promise<void> {
    if (this.#phase !== 'Receiving') throw new Error(`received a chunk for a snapshot that is ${this.#phase}`);
    await this.#orDiscard(async () => {
      const content = decodeChunk(chunk, this.#at);
      await this.#take(content);
      this.#at = afterChunk(Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength), this.#at);
      if (content.kind === 'Rows' && content.isLast) this.#phase = 'Complete';
    });
  }

  async finish(): Promise<void> {
    await this.#orDiscard(async () => {
      if (this.#phase !== 'Complete') throw new SnapshotDamaged(`the snapshot ends after chunk ${this.#at.number - 1}`);
      this.#staged = await this.#arriving.finish();
      const { index, term, membership } = await this.#describe(this.#staged.engine);
      const { header } = this;
      if (index !== header.index || term !== header.term || !isDeepStrictEqual(membership, header.membership)) {
        throw new SnapshotDamaged(
          `the snapshot contains the state at index ${index}, term ${term}, but its header says ` +
            `${header.index}, ${header.term}`,
        );
      }
      this.#phase = 'Finished';
    });
  }

  async discard(): Promise<void> {
    if (this.#phase === 'Gone') return;
    this.#phase = 'Gone';
    await this.#arriving.drop();
  }

  /** Closes open resources. The next startup removes the directory. */
  async close(): Promise<void> {
    if (this.#phase !== 'Gone') await this.#arriving.close();
  }

  /** Transfers ownership of the finished state, which becomes current and must no longer be dropped. */
  handOver(): StagedState {
    this.#phase = 'Gone';
    return this.#staged!;
  }

  async #take(content: ChunkContent): Promise<void> {
    if (content.kind === 'Header') {
      if (!isDeepStrictEqual(content.header, this.header)) {
        throw new SnapshotDamaged('the snapshot header differs from the announced header');
      }
    } else if (content.rows.length > 0) {
      await this.#arriving.take(content.rows);
    }
  }

  /** Discards everything received so far if `act` fails. Resuming would fail again, so the next attempt starts over. */
  async #orDiscard(act: () => Promise<void>): Promise<void> {
    try {
      await act();
    } catch (error) {
      await this.discard();
      throw error;
    }
  }
}
