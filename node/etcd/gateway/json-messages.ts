/**
 * Converts requests from proto3 JSON to protobuf: bytes as base64, 64-bit integers as strings, enums as names. A request
 * may also use camelCase field names, numeric enums and integers, and unknown fields.
 */

import protobuf from 'protobufjs';
import { bytesOfBase64 } from '../../text/base64.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { protoRoot } from '../proto/reflected.ts';

const MAX_DEPTH = 64;

/** @throws GrpcError */
export function encodeJson(typeName: string, json: unknown): Buffer {
  const type = protoRoot().lookupType(typeName);
  return Buffer.from(type.encode(type.fromObject(objectOf(type, json, typeName, 0))).finish());
}

function objectOf(type: protobuf.Type, json: unknown, at: string, depth: number): Record<string, unknown> {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw invalid(`${at} must be an object`);
  if (depth > MAX_DEPTH) throw invalid(`${at} is nested too deeply`);
  const message: Record<string, unknown> = {};
  const isTaken = new Set<string>();
  for (const [name, value] of Object.entries(json)) {
    const field = fieldOf(type, name);
    if (field === undefined || value === null) continue;
    const group = field.partOf?.name ?? `.${field.name}`;
    if (isTaken.has(group))
      throw invalid(`${at}.${name} is given twice, or together with another field of the same oneof`);
    isTaken.add(group);
    const where = `${at}.${name}`;
    if (field.repeated) {
      if (!Array.isArray(value)) throw invalid(`${where} must be an array`);
      message[field.name] = value.map((item, n) => fieldValue(field, item, `${where}[${n}]`, depth));
    } else message[field.name] = fieldValue(field, value, where, depth);
  }
  return message;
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

function fieldValue(field: protobuf.Field, value: unknown, at: string, depth: number): unknown {
  const { resolvedType } = field;
  if (resolvedType instanceof protobuf.Type) return objectOf(resolvedType, value, at, depth + 1);
  if (resolvedType instanceof protobuf.Enum) return enumOf(resolvedType, value, at);
  switch (field.type) {
    case 'bytes':
      return bytesOf(value, at);
    case 'string':
      // JSON can represent a lone surrogate, but UTF-8 cannot.
      if (typeof value === 'string' && value.isWellFormed()) return value;
      throw invalid(`${at} must be a string`);
    case 'bool':
      if (typeof value === 'boolean') return value;
      throw invalid(`${at} must be true or false`);
    default:
      return integerOf(value, at, field.type);
  }
}

function bytesOf(value: unknown, at: string): Buffer {
  const bytes = typeof value === 'string' ? bytesOfBase64(value) : null;
  if (bytes === null) throw invalid(`${at} must be base64`);
  return bytes;
}

function integerOf(value: unknown, at: string, type: string): bigint {
  const isWhole = typeof value === 'bigint' || Number.isSafeInteger(value);
  if (!isWhole && !(typeof value === 'string' && /^-?\d{1,20}$/.test(value))) {
    throw invalid(`${at} must be a whole number`);
  }
  const integer = BigInt(value as string | number | bigint);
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
