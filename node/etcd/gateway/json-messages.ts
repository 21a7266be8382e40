/**
 * Converts requests from proto3 JSON to protobuf: bytes as base64, 64-bit integers as strings, enums as names. A request
 * may also use camelCase field names, numeric enums and integers, and unknown fields.
 */

import protobuf from 'protobufjs';
import { bytesOfBase64 } from '../../../platform/text/base64.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { protoRoot } from '../proto/reflected.ts';
import { longIntegerOf } from './json-documents.ts';

const MAX_DEPTH = 64;
const WireType = { Varint: 0, LengthDelimited: 2 } as const;

/** Writes each value directly, because the memory budget has space for only one copy of the objects. @throws GrpcError */
export function encodeJson(typeName: string, json: unknown): Buffer {
  const writer = protobuf.Writer.create();
  writeMessage(writer, protoRoot().lookupType(typeName), json, typeName, 0);
  return writer.finish() as Buffer;
}

function writeMessage(writer: protobuf.Writer, type: protobuf.Type, json: unknown, at: string, depth: number): void {
  if (!isObject(json)) throw invalid(`${at} must be an object`);
  if (depth > MAX_DEPTH) throw invalid(`${at} is nested too deeply`);
  const taken: (protobuf.OneOf | protobuf.Field)[] = [];
  for (const name in json) {
    const value = json[name];
    const field = fieldOf(type, name);
    if (field === undefined || value === null) continue;
    const where = `${at}.${name}`;
    const group = field.partOf ?? field;
    if (taken.includes(group))
      throw invalid(`${where} is given twice, or together with another field of the same oneof`);
    taken.push(group);
    if (!field.repeated) writeField(writer, field, value, where, depth);
    else if (!Array.isArray(value)) throw invalid(`${where} must be an array`);
    else for (const [n, item] of value.entries()) writeField(writer, field, item, `${where}[${n}]`, depth);
  }
}

function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null && !Array.isArray(json) && longIntegerOf(json) === undefined;
}

const fieldsByName = new WeakMap<protobuf.Type, ReadonlyMap<string, protobuf.Field>>();

function fieldOf(type: protobuf.Type, name: string): protobuf.Field | undefined {
  let fields = fieldsByName.get(type);
  if (fields === undefined) {
    fields = new Map(
      type.fieldsArray.flatMap((field) => [
        [protobuf.util.camelCase(field.name), field],
        [field.name, field],
      ]),
    );
    fieldsByName.set(type, fields);
  }
  return fields.get(name);
}

function writeField(writer: protobuf.Writer, field: protobuf.Field, value: unknown, at: string, depth: number): void {
  const { id, type, resolvedType } = field;
  const isMessage = resolvedType instanceof protobuf.Type;
  writer.uint32(
    id * 8 + (isMessage || type === 'bytes' || type === 'string' ? WireType.LengthDelimited : WireType.Varint),
  );
  if (isMessage) {
    writeMessage(writer.fork(), resolvedType, value, at, depth + 1);
    writer.ldelim();
  } else if (resolvedType instanceof protobuf.Enum) writer.int32(enumOf(resolvedType, value, at));
  else if (type === 'bytes') writer.bytes(bytesOf(value, at));
  else if (type === 'string') writer.string(stringOf(value, at));
  else if (type === 'bool') writer.bool(booleanOf(value, at));
  else writer.int64(toLong(integerOf(longIntegerOf(value) ?? value, at, type)));
}

function stringOf(value: unknown, at: string): string {
  // JSON can represent a lone surrogate, but UTF-8 cannot.
  if (typeof value === 'string' && value.isWellFormed()) return value;
  throw invalid(`${at} must be a string`);
}

function booleanOf(value: unknown, at: string): boolean {
  if (typeof value === 'boolean') return value;
  throw invalid(`${at} must be true or false`);
}

function toLong(integer: bigint): protobuf.Long {
  return { low: Number(BigInt.asIntN(32, integer)), high: Number(BigInt.asIntN(32, integer >> 32n)), unsigned: false };
}

function bytesOf(value: unknown, at: string): Buffer {
  const bytes = typeof value === 'string' ? (bytesOfBase64(value) ?? bytesOfWrappedBase64(value)) : null;
  if (bytes === null) throw invalid(`${at} must be base64`);
  return bytes;
}

/** The `base64` command and MIME encoders wrap their lines. Node's decoder skips the line breaks. */
function bytesOfWrappedBase64(text: string): Buffer | null {
  return /^[\w+/\r\n-]*(?:=[\r\n]*){0,2}$/.test(text) ? Buffer.from(text, 'base64') : null;
}

function integerOf(value: unknown, at: string, type: string): bigint {
  if (!Number.isSafeInteger(value) && !(typeof value === 'string' && /^-?\d{1,20}$/.test(value))) {
    throw invalid(`${at} must be a whole number`);
  }
  const integer = BigInt(value as string | number);
  const bits = type.endsWith('64') ? 64 : 32;
  const fits = type.startsWith('u') ? BigInt.asUintN(bits, integer) : BigInt.asIntN(bits, integer);
  if (fits !== integer) throw invalid(`${at} is out of range for ${type}`);
  return integer;
}

function enumOf({ values }: protobuf.Enum, value: unknown, at: string): number {
  if (typeof value === 'number' && Number.isInteger(value)) return value;
  const number = typeof value === 'string' && Object.hasOwn(values, value) ? values[value] : undefined;
  if (number === undefined) throw invalid(`${at} must be one of ${Object.keys(values).join(', ')}`);
  return number;
}

function invalid(message: string): GrpcError {
  return new GrpcError(Code.InvalidArgument, message);
}
