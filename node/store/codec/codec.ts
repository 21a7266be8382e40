/**
 * Encodes log entries. Byte 0 is the version. A member stops when it reads an unknown version (`UnknownEntry`).
 *
 *   0 version · 1 flags · 2 leader time (6 bytes) · 8 origin (6) · 14 sequence (6) · 20 [idempotency] [auth revision] [user] [prescan] command
 */

import { ANONYMOUS, authRevisionOf, BY_MEMBER } from '../cluster/auth/proposer.ts';
import { isMemberCommand, payloadBytes } from '../commands/commands.ts';
import { DamagedRecord, UnknownEntry } from '../commands/errors.ts';
import type { Command, Proposal, Proposer } from '../commands/types.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter, Slab } from './byte-writer.ts';
import { readCommand, readUnlessKeyOperation, writeCommand } from './command-codec.ts';
import { readPrescan, writePrescan } from './prescan-codec.ts';

const VERSION = 1;
const TIME_OFFSET = 2;
const TIME_BYTES = 6;
const ORIGIN_OFFSET = 8;
const ORIGIN_BYTES = 6;
const HAS_IDEMPOTENCY = 1;
const HAS_AUTH_REVISION = 2;
const HAS_USER = 4;
const HAS_PRESCAN = 8;
const ALL_FLAGS = HAS_IDEMPOTENCY | HAS_AUTH_REVISION | HAS_USER | HAS_PRESCAN;
const FINGERPRINT_BYTES = 32;
/** The usual size of a transaction's operation or comparison, without its keys and value. */
const OPERATION_BYTES = 24;

/** Encoded proposals get their own slab, because they stay in memory for as long as the log holds them. */
const proposals = new Slab();

export function encodeProposal(proposal: Proposal): Buffer {
  const { idempotency, user, prescan, command } = proposal;
  const authRevision = authRevisionOf(proposal.proposer);
  const writer = new ByteWriter(160 + expectedBytes(command), proposals);
  writer.u8(VERSION);
  writer.u8(
    (idempotency === null ? 0 : HAS_IDEMPOTENCY) |
      (authRevision === undefined ? 0 : HAS_AUTH_REVISION) |
      (user === undefined ? 0 : HAS_USER) |
      (prescan === undefined ? 0 : HAS_PRESCAN),
  );
  writer.u48(proposal.timeMs);
  writer.u48(proposal.origin);
  writer.u48(proposal.sequence);
  if (idempotency !== null) {
    writer.text(idempotency.key);
    writer.raw(idempotency.fingerprint);
  }
  if (authRevision !== undefined) writer.varint(authRevision);
  if (user !== undefined) writer.text(user);
  if (prescan !== undefined) writePrescan(writer, prescan);
  writeCommand(writer, command);
  return writer.finish();
}

/**
 * Decodes an entry's data. Keys and values in the result are views of `data`, which must not be modified afterwards.
 *
 * @throws UnknownEntry for a version or kind from a newer build
 * @throws DamagedRecord for any other input that `encodeProposal` cannot produce
 */
export function decodeProposal(data: Uint8Array): Proposal {
  return decodeWith(new ByteReader(data), readCommand) as Proposal;
}

function decodeWith(reader: ByteReader, read: (reader: ByteReader) => Command | null): Proposal | null {
  const version = reader.u8();
  if (version !== VERSION) throw new UnknownEntry('version', version);
  const flags = reader.u8();
  if (flags > ALL_FLAGS) throw new UnknownEntry('flags', flags);
  const timeMs = reader.u48();
  const origin = reader.u48();
  const sequence = reader.u48();
  const idempotency =
    (flags & HAS_IDEMPOTENCY) !== 0 ? { key: reader.text(), fingerprint: reader.raw(FINGERPRINT_BYTES) } : null;
  const authRevision = (flags & HAS_AUTH_REVISION) !== 0 ? reader.varint() : null;
  const user = (flags & HAS_USER) !== 0 ? { user: reader.text() } : null;
  const prescan = (flags & HAS_PRESCAN) !== 0 ? { prescan: readPrescan(reader) } : null;
  const command = read(reader);
  if (command === null) return null;
  reader.end();
  return {
    origin,
    sequence,
    timeMs,
    idempotency,
    proposer: proposerOf(authRevision, command),
    ...user,
    ...prescan,
    command,
  };
}

/** Decodes only the command. Returns null for commands that read or write keys, which are frequent and can be large. */
export function decodeUnlessKeyOperation(data: Uint8Array): Command | null {
  return decodeWith(new ByteReader(data), readUnlessKeyOperation)?.command ?? null;
}

/** Releases up to 0.3.0 stored no auth revision for anonymous clients, so only the command tells them from members. */
function proposerOf(authRevision: number | null, command: Command): Proposer {
  if (authRevision === null) return isMemberCommand(command) ? BY_MEMBER : ANONYMOUS;
  return authRevision === 0 ? ANONYMOUS : { kind: 'User', authRevision };
}

/** Reads only the origin, so it also works for commands of newer releases. Null if the data holds no proposal. */
export function originOf(data: Uint8Array): number | null {
  return data.length < ORIGIN_OFFSET + ORIGIN_BYTES ? null : new ByteReader(data.subarray(ORIGIN_OFFSET)).u48();
}

/** Sets the timestamp of an encoded proposal in place. The leader does this when it appends the entry. */
export function stampTime(data: Uint8Array, timeMs: number): void {
  if (data[0] !== VERSION) throw new DamagedRecord('only an encoded proposal can be stamped with a time');
  let rest = timeMs;
  for (let at = TIME_OFFSET + TIME_BYTES - 1; at >= TIME_OFFSET; at -= 1) {
    data[at] = rest % 256;
    rest = Math.floor(rest / 256);
  }
}

/** A cheap size estimate. A put's payload size is known immediately, but a transaction's is not. */
function expectedBytes(command: Command): number {
  if (command.kind !== 'Txn')
    return payloadBytes(command) + (command.kind === 'Put' || command.kind === 'Increment' ? 0 : 256);
  const { compares, success, failure } = command;
  return payloadBytes(command) + OPERATION_BYTES * (compares.length + success.length + failure.length);
}
