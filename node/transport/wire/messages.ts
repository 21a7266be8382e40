/**
 * The wire encoding of Raft messages. Sender and receiver are implied by the stream, so a member cannot impersonate
 * another. An AppendRequest's entries are consecutive, so only the first index is encoded.
 *
 * When a later version extends a message, it adds a new message type, which is sent only to members that announce
 * support for it.
 */
import type {
  AppendRequest,
  Configuration,
  Entry,
  EntryKind,
  MemberId,
  Message,
  Position,
  VoteRequest,
  VoteResponse,
} from '../../raft/types.ts';
import { EntryKind as EntryKinds } from '../../raft/types.ts';
import type { BodyReader } from './body-reader.ts';
import type { FrameWriter } from './frame-writer.ts';
import { ProtocolError } from './protocol-error.ts';

/** The newest message format that this build reads, as announced in the handshake. Every supported peer reads it. */
export const MESSAGE_FORMAT = 4;

const MessageType = {
  AppendRequest: 1,
  AppendResponse: 2,
  VoteRequest: 3,
  VoteResponse: 4,
  Heartbeat: 5,
  HeartbeatResponse: 6,
  InstallSnapshot: 7,
  ReadIndexRequest: 8,
  ReadIndexResponse: 9,
  TimeoutNow: 10,
  VoteRequestWithCommit: 11,
  VoteResponseWithCommit: 12,
} as const;

/** The minimum encoded size of an entry: its term, kind and data length. */
const MIN_ENTRY_BYTES = 3;

/** The context of a received message: the stream's endpoints, and `keep`, which makes a payload outlive its frame. */
export type Arrival = {
  readonly from: MemberId;
  readonly to: MemberId;
  keep(view: Buffer): Uint8Array;
};

export function writeMessage(writer: FrameWriter, message: Message): void {
  if (message.kind === 'VoteRequest' || message.kind === 'VoteResponse') {
    writeVote(writer, message);
    return;
  }
  writer.byte(MessageType[message.kind]);
  writer.natural(message.term);
  switch (message.kind) {
    case 'AppendRequest':
      writeAppend(writer, message);
      return;
    case 'AppendResponse':
      writer.natural(message.index);
      writer.byte(Number(message.rejected));
      writer.natural(message.hintIndex);
      writer.natural(message.hintTerm);
      return;
    case 'Heartbeat':
      writer.natural(message.commit);
      writer.natural(message.readCounter);
      return;
    case 'HeartbeatResponse':
      writer.natural(message.readCounter);
      return;
    case 'InstallSnapshot':
      writer.natural(message.snapshot.index);
      writer.natural(message.snapshot.term);
      writeConfiguration(writer, message.snapshot.configuration);
      return;
    case 'ReadIndexRequest':
      writer.natural(message.requestId);
      return;
    case 'ReadIndexResponse':
      writer.natural(message.requestId);
      writer.natural(message.index);
      return;
    case 'TimeoutNow':
      return;
  }
}

export function readMessage(reader: BodyReader, arrival: Arrival): Message {
  const type = reader.byte();
  const { from, to } = arrival;
  const term = reader.natural();
  switch (type) {
    case MessageType.AppendRequest:
      return readAppend(reader, arrival, term);
    case MessageType.AppendResponse:
      return {
        kind: 'AppendResponse',
        from,
        to,
        term,
        index: reader.natural(),
        rejected: reader.flag(),
        hintIndex: reader.natural(),
        hintTerm: reader.natural(),
      };
    case MessageType.VoteRequest:
    case MessageType.VoteRequestWithCommit:
      return {
        kind: 'VoteRequest',
        from,
        to,
        term,
        isPreVote: reader.flag(),
        lastIndex: reader.natural(),
        lastTerm: reader.natural(),
        isTransfer: reader.flag(),
        committed: type === MessageType.VoteRequestWithCommit ? readPosition(reader) : null,
      };
    case MessageType.VoteResponse:
    case MessageType.VoteResponseWithCommit:
      return {
        kind: 'VoteResponse',
        from,
        to,
        term,
        isPreVote: reader.flag(),
        granted: reader.flag(),
        committed: type === MessageType.VoteResponseWithCommit ? readPosition(reader) : null,
      };
    case MessageType.Heartbeat:
      return { kind: 'Heartbeat', from, to, term, commit: reader.natural(), readCounter: reader.natural() };
    case MessageType.HeartbeatResponse:
      return { kind: 'HeartbeatResponse', from, to, term, readCounter: reader.natural() };
    case MessageType.InstallSnapshot:
      return {
        kind: 'InstallSnapshot',
        from,
        to,
        term,
        snapshot: { index: reader.natural(), term: reader.natural(), configuration: readConfiguration(reader) },
      };
    case MessageType.ReadIndexRequest:
      return { kind: 'ReadIndexRequest', from, to, term, requestId: reader.natural() };
    case MessageType.ReadIndexResponse:
      return { kind: 'ReadIndexResponse', from, to, term, requestId: reader.natural(), index: reader.natural() };
    case MessageType.TimeoutNow:
      return { kind: 'TimeoutNow', from, to, term };
    default:
      throw new ProtocolError(`unknown message type ${type}`);
  }
}

function writeVote(writer: FrameWriter, message: VoteRequest | VoteResponse): void {
  const { committed } = message;
  writer.byte(MessageType[committed === null ? message.kind : (`${message.kind}WithCommit` as const)]);
  writer.natural(message.term);
  writer.byte(Number(message.isPreVote));
  if (message.kind === 'VoteRequest') {
    writer.natural(message.lastIndex);
    writer.natural(message.lastTerm);
    writer.byte(Number(message.isTransfer));
  } else writer.byte(Number(message.granted));
  if (committed === null) return;
  writer.natural(committed.index);
  writer.natural(committed.term);
}

function readPosition(reader: BodyReader): Position {
  return { index: reader.natural(), term: reader.natural() };
}

function writeAppend(writer: FrameWriter, message: AppendRequest): void {
  writer.natural(message.previousIndex);
  writer.natural(message.previousTerm);
  writer.natural(message.commit);
  writer.natural(message.entries.length);
  let index = message.previousIndex;
  for (const entry of message.entries) {
    index += 1;
    if (entry.index !== index) throw new Error(`expected entry ${index} in an AppendRequest, got ${entry.index}`);
    writer.natural(entry.term);
    writer.byte(entry.kind);
    writer.bytes(entry.data);
  }
}

function readAppend(reader: BodyReader, arrival: Arrival, term: number): AppendRequest {
  const previousIndex = reader.natural();
  const previousTerm = reader.natural();
  const commit = reader.natural();
  const count = reader.count(MIN_ENTRY_BYTES);
  if (!Number.isSafeInteger(previousIndex + count)) throw new ProtocolError('an index exceeds 2^53 - 1');
  const entries: Entry[] = [];
  for (let index = previousIndex + 1; index <= previousIndex + count; index++) {
    entries.push({ term: reader.natural(), index, kind: readEntryKind(reader), data: arrival.keep(reader.bytes()) });
  }
  return {
    kind: 'AppendRequest',
    from: arrival.from,
    to: arrival.to,
    term,
    previousIndex,
    previousTerm,
    entries,
    commit,
  };
}

function readEntryKind(reader: BodyReader): EntryKind {
  const kind = reader.byte();
  if (kind === EntryKinds.Normal || kind === EntryKinds.Configuration) return kind;
  throw new ProtocolError(`unknown entry kind ${kind}`);
}

function writeConfiguration(writer: FrameWriter, configuration: Configuration): void {
  writeIds(writer, configuration.voters);
  writer.byte(Number(configuration.leaving !== null));
  if (configuration.leaving !== null) writeIds(writer, configuration.leaving);
  writeIds(writer, configuration.learners);
}

function readConfiguration(reader: BodyReader): Configuration {
  const voters = readIds(reader);
  const leaving = reader.flag() ? readIds(reader) : null;
  return { voters, leaving, learners: readIds(reader) };
}

function writeIds(writer: FrameWriter, ids: readonly MemberId[]): void {
  writer.natural(ids.length);
  for (const id of ids) writer.natural(id);
}

function readIds(reader: BodyReader): MemberId[] {
  const ids: MemberId[] = [];
  for (let rest = reader.count(1); rest > 0; rest--) ids.push(reader.natural());
  return ids;
}
