/**
 * Converts responses to proto3 JSON without building their objects. protobufjs can do it only in one piece, and encodes
 * base64 in JavaScript, which takes tens of milliseconds per MiB.
 */

import protobuf from 'protobufjs';
import type { Pacer } from '../../admission/pacer.ts';
import { type Bytes, toBuffer } from '../../admission/spliced-bytes.ts';
import { LARGE_RESPONSE_BYTES } from '../../admission/transfer.ts';
import { totalBytes } from '../../store/read/index.ts';
import { protoRoot } from '../proto/reflected.ts';

/** The protobuf bytes that one slice converts. A single value is never split. */
const SLICE_BYTES = 64 << 10;

/** @param chunks the message, as split by `ProtoWriter.finishChunks` */
export function messageToJson(typeName: string, chunks: readonly Bytes[]): string {
  const messageBytes = totalBytes(chunks);
  if (messageBytes === 0) return '{}';
  return `{${chunks.map(chunkConverter(typeName, messageBytes)).join('')}`;
}

/** Returns a function that converts the chunks of a message in order. The JSON lacks only its opening brace. */
export function chunkConverter(typeName: string, messageBytes: number): (chunk: Bytes) => string {
  const converter = new JsonConverter(typeNamed(typeName), messageBytes);
  return (chunk) => {
    const reader = protobuf.Reader.create(toBuffer(chunk));
    let text = '';
    while (reader.pos < reader.len) text += converter.nextField(reader);
    return text;
  };
}

/** Like `messageToJson`, but converts a large message in slices. Empties `chunks`, to free each converted chunk. */
export async function responseToJson(typeName: string, chunks: Bytes[], pacer: Pacer): Promise<Buffer[]> {
  const messageBytes = totalBytes(chunks);
  if (messageBytes <= LARGE_RESPONSE_BYTES) return [Buffer.from(messageToJson(typeName, chunks))];
  const converter = new JsonConverter(typeNamed(typeName), messageBytes);
  const json = [Buffer.from('{')];
  let addedBytes = 0;
  let sliceBytes = SLICE_BYTES;
  for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) {
    const reader = protobuf.Reader.create(toBuffer(chunk));
    while (reader.pos < reader.len) {
      if (sliceBytes >= SLICE_BYTES) {
        await pacer.pace(0, Math.max(0, addedBytes));
        addedBytes = sliceBytes = 0;
      }
      const from = reader.pos;
      let text = '';
      while (reader.pos < Math.min(reader.len, from + SLICE_BYTES)) text += converter.nextField(reader);
      json.push(Buffer.from(text));
      sliceBytes += reader.pos - from;
      addedBytes += text.length - (reader.pos - from);
    }
  }
  pacer.endTurn();
  return json;
}

const typesByName = new Map<string, protobuf.Type>();

/** protobufjs parses the name in every lookup. */
function typeNamed(name: string): protobuf.Type {
  if (!typesByName.has(name)) typesByName.set(name, protoRoot().lookupType(name));
  return typesByName.get(name)!;
}

type OpenMessage = { readonly type: protobuf.Type; readonly endOffset: number; lastField: protobuf.Field | null };

/** Relies on the member's own encoders: the elements of a repeated field are adjacent, and never packed. */
class JsonConverter {
  readonly #open: OpenMessage[];
  #offset = 0;

  constructor(type: protobuf.Type, messageBytes: number) {
    this.#open = [{ type, endOffset: messageBytes, lastField: null }];
  }

  /** Converts a scalar field or the start of a nested message, and closes the messages that end there. */
  nextField(reader: protobuf.Reader): string {
    const chunkOffset = this.#offset - reader.pos;
    const message = this.#open.at(-1)!;
    const field = message.type.fieldsById[reader.uint32() >>> 3]!;
    let text = separator(message.lastField, field);
    message.lastField = field;
    if (field.resolvedType instanceof protobuf.Type) {
      const length = reader.uint32();
      this.#open.push({ type: field.resolvedType, endOffset: chunkOffset + reader.pos + length, lastField: null });
      text += '{';
    } else {
      text += scalarToJson(field, reader);
    }
    this.#offset = chunkOffset + reader.pos;
    while (this.#open.at(-1)?.endOffset === this.#offset) text += this.#open.pop()!.lastField?.repeated ? ']}' : '}';
    return text;
  }
}

function separator(previous: protobuf.Field | null, field: protobuf.Field): string {
  if (previous === field) return ',';
  const { first, afterValue, afterList } = prefixesOf(field);
  if (previous === null) return first;
  return previous.repeated ? afterList : afterValue;
}

/** The text before a field's value, by what precedes the field. */
type Prefixes = { readonly first: string; readonly afterValue: string; readonly afterList: string };

const prefixesByField = new Map<protobuf.Field, Prefixes>();

function prefixesOf(field: protobuf.Field): Prefixes {
  let prefixes = prefixesByField.get(field);
  if (prefixes === undefined) {
    // Unlike concatenation, `join` returns a flat string, which is cheaper to copy into every document.
    const after = (text: string): string => [text, `"${field.name}":`, field.repeated ? '[' : ''].join('');
    prefixes = { first: after(''), afterValue: after(','), afterList: after('],') };
    prefixesByField.set(field, prefixes);
  }
  return prefixes;
}

function scalarToJson({ type, resolvedType, name }: protobuf.Field, reader: protobuf.Reader): string {
  if (resolvedType instanceof protobuf.Enum) {
    const number = reader.int32();
    return JSON.stringify(resolvedType.valuesById[number] ?? number);
  }
  switch (type) {
    case 'bytes': {
      const length = reader.uint32();
      reader.skip(length);
      return `"${(reader.buf as Buffer).toString('base64', reader.pos - length, reader.pos)}"`;
    }
    case 'int64':
    case 'uint64': {
      const { high, low } = reader[type]();
      return `"${high === 0 ? low >>> 0 : (BigInt(type === 'int64' ? high | 0 : high >>> 0) << 32n) + BigInt(low >>> 0)}"`;
    }
    case 'bool':
    case 'string':
    case 'uint32':
      return JSON.stringify(reader[type]());
    default:
      throw new Error(`cannot convert ${name} to JSON: type ${type} is not supported`);
  }
}
