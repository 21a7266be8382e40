/** Encodes and decodes the frames that members exchange on the main stream. */
import type { Message } from '../../raft/types.ts';
import type { Call, CallReply, ForwardedProposals, ForwardRefused, PeerFrame } from '../types.ts';
import { BodyReader } from './body-reader.ts';
import { FrameType } from './frame-types.ts';
import type { FrameWriter } from './frame-writer.ts';
import { jsonText, readJson } from './json-frame.ts';
import { type Arrival, readMessage, writeMessage } from './messages.ts';
import { ProtocolError } from './protocol-error.ts';

/**
 * Raft messages continue in a new frame after this size, because one batch of messages could exceed the frame limit.
 */
const SPLIT_BYTES = 64 * 1024;

/** A frame that is sent on both a stream and its urgent connection. */
export type NumberedFrame = { readonly sequence: number; readonly frame: PeerFrame };

/**
 * Writes a frame. Returns the number of messages dropped for exceeding the writer's frame size limit.
 * @param sequence makes it a `NumberedFrame`, which is never split
 */
export function writeFrame(writer: FrameWriter, frame: PeerFrame, sequence?: number): number {
  switch (frame.kind) {
    case 'Raft':
      return writeMessages(writer, frame.messages, sequence);
    case 'ForwardedProposals':
      begin(writer, FrameType.ForwardedProposals, sequence);
      writer.natural(frame.term);
      writer.natural(frame.proposals.length);
      for (const proposal of frame.proposals) {
        writer.natural(proposal.sequence);
        writer.bytes(proposal.data);
      }
      return writer.end() ? 0 : 1;
    case 'ForwardRefused':
      begin(writer, FrameType.ForwardRefused, sequence);
      writer.natural(frame.term);
      writer.text(frame.reason);
      writer.natural(frame.sequences.length);
      for (const refused of frame.sequences) writer.natural(refused);
      return writer.end() ? 0 : 1;
    case 'Call': {
      const body = jsonText(frame.body);
      begin(writer, FrameType.Call, sequence);
      writer.natural(frame.id);
      writer.text(frame.method);
      writer.text(body);
      return writer.end() ? 0 : 1;
    }
    case 'CallReply': {
      const body = jsonText(frame.body);
      begin(writer, FrameType.CallReply, sequence);
      writer.natural(frame.id);
      writer.text(body);
      return writer.end() ? 0 : 1;
    }
  }
}

function begin(writer: FrameWriter, type: FrameType, sequence: number | undefined): void {
  writer.begin(sequence === undefined ? type : FrameType.Numbered);
  if (sequence === undefined) return;
  writer.natural(sequence);
  writer.natural(type);
}

function writeMessages(writer: FrameWriter, messages: readonly Message[], sequence: number | undefined): number {
  let leftOut = 0;
  let inFrame = 0;
  begin(writer, FrameType.Raft, sequence);
  for (const message of messages) {
    if (writer.bodyBytes >= SPLIT_BYTES && sequence === undefined) {
      if (!writer.end()) leftOut += inFrame;
      inFrame = 0;
      writer.begin(FrameType.Raft);
    }
    writeMessage(writer, message);
    inFrame += 1;
  }
  if (!writer.end()) leftOut += inFrame;
  return leftOut;
}

/** Reads a frame. Throws `ProtocolError`. */
export function readFrame(body: Buffer, arrival: Arrival): PeerFrame {
  const reader = new BodyReader(body);
  const frame = readKind(body[0], reader, arrival);
  reader.end();
  return frame;
}

/** Throws `ProtocolError`. */
export function readNumberedFrame(body: Buffer, arrival: Arrival): NumberedFrame {
  if (body[0] !== FrameType.Numbered) throw new ProtocolError(`a frame of type ${body[0]} has no sequence number`);
  const reader = new BodyReader(body);
  const sequence = reader.natural();
  const frame = readKind(reader.natural(), reader, arrival);
  reader.end();
  return { sequence, frame };
}

function readKind(type: number | undefined, reader: BodyReader, arrival: Arrival): PeerFrame {
  switch (type) {
    case FrameType.Raft: {
      const messages: Message[] = [];
      while (reader.remainingBytes > 0) messages.push(readMessage(reader, arrival));
      return { kind: 'Raft', messages };
    }
    case FrameType.ForwardedProposals:
      return readProposals(reader, arrival);
    case FrameType.ForwardRefused:
      return readRefused(reader);
    case FrameType.Call:
      return { kind: 'Call', id: reader.natural(), method: reader.text(), body: readJson(reader) } satisfies Call;
    case FrameType.CallReply:
      return { kind: 'CallReply', id: reader.natural(), body: readJson(reader) } satisfies CallReply;
    default:
      throw new ProtocolError(`a frame of type ${type} does not belong on this stream`);
  }
}

function readProposals(reader: BodyReader, arrival: Arrival): ForwardedProposals {
  const term = reader.natural();
  const proposals = [];
  for (let rest = reader.count(2); rest > 0; rest--) {
    proposals.push({ sequence: reader.natural(), data: arrival.keep(reader.bytes()) });
  }
  return { kind: 'ForwardedProposals', term, proposals };
}

function readRefused(reader: BodyReader): ForwardRefused {
  const term = reader.natural();
  const reason = reader.text();
  const sequences: number[] = [];
  for (let rest = reader.count(1); rest > 0; rest--) sequences.push(reader.natural());
  return { kind: 'ForwardRefused', term, sequences, reason };
}
