/** Encodes revisions that are sent to a standby cluster: a count, then one `Replay` command per revision. */
import { DamagedRecord } from '../errors.ts';
import type { Replay } from '../types.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { readCommand, writeCommand } from './command-codec.ts';

export function encodeReplays(replays: readonly Replay[]): Buffer {
  const writer = new ByteWriter(4096);
  writer.varint(replays.length);
  for (const replay of replays) writeCommand(writer, replay);
  return writer.finish();
}

/** @throws DamagedRecord, UnknownEntry */
export function decodeReplays(data: Uint8Array): Replay[] {
  const reader = new ByteReader(data);
  const count = reader.varint();
  const replays: Replay[] = [];
  for (let n = 0; n < count; n += 1) {
    const command = readCommand(reader);
    if (command.kind !== 'Replay') throw new DamagedRecord(`expected a Replay command, got ${command.kind}`);
    replays.push(command);
  }
  reader.end();
  return replays;
}
