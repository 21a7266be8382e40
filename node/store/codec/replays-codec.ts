/** Encodes revisions that are sent to a standby cluster: a count, then one `Replay` command per revision. */
import { DamagedRecord } from '../commands/errors.ts';
import type { Replay } from '../commands/types.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { readCommand, writeCommand } from './command-codec.ts';

/** The memory of a decoded event or lease, whose encoding can be three bytes. */
const LIST_ITEM_BYTES = 256;
/** The memory of a command, and of its proposal. */
const REPLAY_BYTES = 2048;

/** Reserves memory for the next objects, or throws. */
type Reserve = (bytes: number) => void;

export function encodeReplays(replays: readonly Replay[]): Buffer {
  const writer = new ByteWriter(4096);
  writer.varint(replays.length);
  for (const replay of replays) writeCommand(writer, replay);
  return writer.finish();
}

/** @throws DamagedRecord, UnknownEntry */
export function decodeReplays(data: Uint8Array, reserve: Reserve = () => {}): Replay[] {
  const reader = new ReservingReader(data, reserve);
  const count = reader.listLength();
  reserve(count * REPLAY_BYTES);
  const replays: Replay[] = [];
  for (let n = 0; n < count; n += 1) {
    const command = readCommand(reader);
    if (command.kind !== 'Replay') throw new DamagedRecord(`expected a Replay command, got ${command.kind}`);
    replays.push(command);
  }
  reader.end();
  return replays;
}

class ReservingReader extends ByteReader {
  readonly #reserve: Reserve;

  constructor(data: Uint8Array, reserve: Reserve) {
    super(data);
    this.#reserve = reserve;
  }

  override listLength(): number {
    const count = super.listLength();
    this.#reserve(count * LIST_ITEM_BYTES);
    return count;
  }
}
