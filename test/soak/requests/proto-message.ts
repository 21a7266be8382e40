/** Draws a message from its protobuf schema, so that a new RPC or field needs no change here. */
import protobuf from 'protobufjs';
import { PASSWORD } from '../dataset.ts';
import { type Draw, type DrawnKeys, pickWeighted } from './draw.ts';

/** Most requests without these fields fail validation, and would exercise nothing else. */
const ESSENTIAL = /\.(key|range_end|name|password|value)$|(Lock|Campaign)Request\.lease|(Revoke|Alive|Live)Request\.ID/;
const READING_TYPES = /^(RangeRequest|Compare|WatchCreateRequest|LeaderRequest)$/;

export function drawMessage(type: protobuf.Type, draw: Draw): Record<string, unknown> {
  const keys = draw.keys(READING_TYPES.test(type.name) ? 'Read' : 'Write', 'range_end' in type.fields);
  const fields = [
    ...type.fieldsArray.filter((field) => field.partOf === null && isPresent(field, draw)),
    ...type.oneofsArray.map(({ fieldsArray }) => pickWeighted(draw.shape, fieldsArray, optionsOfField)),
  ];
  const message = Object.fromEntries(
    fields.map((field) => {
      const one = (): unknown => drawField(field, keys, draw);
      return [field.name, field.repeated ? draw.list(one) : one()];
    }),
  );
  // A request that both sets and ignores a field is invalid.
  return Object.fromEntries(Object.entries(message).filter(([name]) => !(`ignore_${name}` in message)));
}

/** The fields of a message and of all messages that it can contain. */
export function fieldsOf(type: protobuf.Type, found: Set<protobuf.Field> = new Set()): Set<protobuf.Field> {
  for (const field of type.fieldsArray) {
    if (found.has(field)) continue;
    found.add(field);
    if (field.resolvedType instanceof protobuf.Type) fieldsOf(field.resolvedType, found);
  }
  return found;
}

function optionsOfField({ resolvedType }: protobuf.Field): number {
  return 1 + (resolvedType instanceof protobuf.Type ? resolvedType.fieldsArray.length : 0);
}

function isPresent(field: protobuf.Field, draw: Draw): boolean {
  return field.resolvedType instanceof protobuf.Type || ESSENTIAL.test(field.fullName) || draw.hasOption();
}

function drawField({ name, type, resolvedType }: protobuf.Field, keys: DrawnKeys, draw: Draw): unknown {
  if (resolvedType instanceof protobuf.Type) return drawMessage(resolvedType, draw);
  if (resolvedType instanceof protobuf.Enum) return draw.shape.pick(Object.values(resolvedType.values));
  switch (type) {
    case 'bool':
      return true;
    case 'bytes':
      if (name === 'value') return draw.value();
      return Buffer.from(name === 'range_end' ? (keys.end ?? '') : keys.key);
    case 'string':
      if (draw.shape.chance(0.1)) return draw.value().toString();
      return name === 'password' ? PASSWORD : 'careless';
    default:
      return draw.integer(name);
  }
}
