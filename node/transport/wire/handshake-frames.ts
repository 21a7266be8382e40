/**
 * The frames that open and close a connection: hello, welcome, refusal and goodbye. They are JSON, so that later builds
 * can add fields.
 */
import * as z from 'zod';
import type { Expected, Hello, RefusedHandshake, SnapshotOffer } from '../types.ts';
import { BodyReader } from './body-reader.ts';
import { FrameType } from './frame-types.ts';
import type { FrameWriter } from './frame-writer.ts';
import { jsonText, readJson } from './json-frame.ts';
import { ProtocolError } from './protocol-error.ts';

/** `Express` opens an urgent connection. */
export type Purpose = 'Stream' | 'Snapshot' | 'Express';
export type Opening = { readonly purpose: Purpose; readonly hello: Hello; readonly expected: Expected };
export type Goodbye = { readonly reason: string; readonly refusal: RefusedHandshake | null };

/** The size limit for Hello, Welcome and Refused, which bounds the memory that an unidentified caller can use. */
export const GREETING_LIMIT_BYTES: number = 16 * 1024;

const natural = z.int().nonnegative();
const id = z.int().positive();
const hello = z.object({
  clusterId: z.string(),
  memberId: id,
  incarnation: z.string(),
  format: natural,
  oldestFormat: natural,
  messageFormat: natural.default(1),
  peerAddress: z.string(),
  clientUrl: z.string(),
  otherClientUrls: z.exactOptional(z.array(z.string())),
  version: z.string(),
  runId: z.exactOptional(natural),
  isPlaintext: z.exactOptional(z.literal(true)),
});
const claim = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('Member'),
    listedAddress: z.string(),
    listedName: z.string(),
    standing: z.enum(['Leader', 'Quorum', 'Minority']),
    tokenHash: z.string(),
  }),
  z.object({
    kind: z.literal('Survivor'),
    listedAddress: z.string(),
    ancestorIds: z.array(z.string()),
    rank: z.string(),
  }),
]);
const opening = z.object({
  purpose: z.enum(['Stream', 'Snapshot', 'Express']),
  hello,
  expected: z.object({ id, incarnation: z.string(), etcdId: z.exactOptional(z.string()), claim: claim.optional() }),
});
const refused = z.object({
  code: z.enum([
    'ClusterIdMismatch',
    'MemberIdMismatch',
    'IncarnationMismatch',
    'FormatTooNew',
    'UnknownMember',
    'Removed',
    'NotReady',
  ]),
  message: z.string(),
  supersededBy: z.exactOptional(z.string()),
});
const goodbye = z.object({ reason: z.string(), refusal: refused.nullable() });
const etcdId = z.string().regex(/^[0-9a-f]{1,16}$/);
const member = z.object({
  id,
  name: z.string(),
  peerAddress: z.string(),
  incarnation: z.string(),
  peerUrls: z.exactOptional(z.array(z.string()).min(1)),
  addedAsVoter: z.exactOptional(z.literal(true)),
  etcdId: z.exactOptional(etcdId),
  clientUrls: z.exactOptional(z.array(z.string())),
});
const offer = z.object({
  id: z.string(),
  term: natural,
  header: z.object({
    filesBytes: z.exactOptional(natural),
    format: natural,
    clusterId: z.string(),
    index: natural,
    term: natural,
    membership: z.object({
      configIndex: natural,
      lastMemberId: natural,
      members: z.array(member),
      voters: z.array(id),
      leaving: z.array(id).nullable(),
      etcdCluster: z.exactOptional(z.object({ id: etcdId, termOffset: natural })),
    }),
    revision: natural,
  }),
});

export function writeOpening(writer: FrameWriter, value: Opening): void {
  writeJsonFrame(writer, FrameType.Hello, value);
}

export function writeWelcome(writer: FrameWriter, value: Hello): void {
  writeJsonFrame(writer, FrameType.Welcome, value);
}

export function writeRefused(writer: FrameWriter, value: RefusedHandshake): void {
  writeJsonFrame(writer, FrameType.Refused, value);
}

export function writeGoodbye(writer: FrameWriter, value: Goodbye): void {
  writeJsonFrame(writer, FrameType.Goodbye, value);
}

export function writeOffer(writer: FrameWriter, value: SnapshotOffer): void {
  writeJsonFrame(writer, FrameType.SnapshotOffer, value);
}

/** Reads the first frame of a connection. Like the readers below, it throws `ProtocolError`. */
export function readOpening(body: Buffer): Opening {
  return parse('hello', opening, body);
}

export function readWelcome(body: Buffer): Hello {
  return parse('welcome', hello, body);
}

export function readRefused(body: Buffer): RefusedHandshake {
  return parse('refusal', refused, body);
}

export function readGoodbye(body: Buffer): Goodbye {
  return parse('goodbye', goodbye, body);
}

export function readOffer(body: Buffer): SnapshotOffer {
  return parse('snapshot offer', offer, body);
}

function writeJsonFrame(writer: FrameWriter, type: number, value: unknown): void {
  const text = jsonText(value);
  writer.begin(type);
  writer.text(text);
  if (!writer.end()) throw new Error(`a handshake message of ${text.length} characters exceeds the frame size limit`);
}

function parse<T>(what: string, schema: z.ZodType<T>, body: Buffer): T {
  const result = schema.safeParse(readJson(new BodyReader(body)));
  if (result.success) return result.data;
  const [issue] = result.error.issues;
  throw new ProtocolError(
    `a ${what} is invalid at ${issue?.path.join('.') || 'its root'}: ${issue?.message ?? 'unknown'}`,
  );
}
