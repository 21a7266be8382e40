/** Generates the densest, the deepest and the longest input within the default size limits. */
import protobuf from 'protobufjs';
import { encodeReplays } from '../../../node/store/codec/replays-codec.ts';
import { deletionOf } from '../../../node/store/keys/key-event.ts';

export type Inputs = Iterable<readonly [shape: string, body: string | Buffer]>;

const REQUEST_BYTES = 1.5 * 2 ** 20;
/** Each leaves space for the fields around the repeated part. */
const MAX_BYTES = { http: 1.7 * REQUEST_BYTES - 300, gateway: 2 * REQUEST_BYTES - 300, grpc: 2 * 2 ** 20 - 300 };
/** The member parses this many empty objects, but not many more. They cost more than a longer list, which it refuses. */
const ADMITTED_OBJECTS = 600_000;

const fill = (unit: string, bytes: number): string => unit.repeat(bytes / unit.length);
const list = (item: string, count: number): string => `[${`${item},`.repeat(count - 1)}${item}]`;

function* anyJson(bytes: number): Inputs {
  yield ['many documents', fill('{}', bytes)];
  yield ['many objects', `{"x":${list('{}', bytes / 3)}}`];
  yield ['many indexes as names', `{"x":${list('{"34":0}', bytes / 9)}}`];
  yield ['deep arrays', `{"x":${fill('[', bytes / 2)}${fill(']', bytes / 2)}}`];
  yield ['a long string', `{"x":"€${fill('x', bytes)}"}`];
}

const toBuffers = (inputs: Inputs): Inputs => [...inputs].map(([shape, body]) => [shape, Buffer.from(body)]);
const ANY_JSON = { http: toBuffers(anyJson(MAX_BYTES.http)), gateway: toBuffers(anyJson(MAX_BYTES.gateway)) };

/** @param template a document with `*` in place of a list */
function* jsonLists(template: string, bytes: number): Inputs {
  yield [`${template} with objects`, template.replace('*', list('{}', ADMITTED_OBJECTS))];
  for (const item of ['0', '""'])
    yield [`${template} with ${item}`, template.replace('*', list(item, bytes / (item.length + 1)))];
}

/** The route table does not describe bodies. */
const HTTP_LISTS: Readonly<Record<string, readonly string[]>> = {
  '/v1/txn': ['{"if":*}', '{"then":*}'],
  '/v1/bootstrap': ['{"founders":*}'],
  '/v1/join': ['{"peers":*}'],
  '/v1/cluster/members': ['{"voters":*}'],
  '/v1/follow': [
    '{"auth":{"users":*}}',
    '{"auth":{"roles":*}}',
    '{"auth":{"users":[{"roles":*}]}}',
    '{"auth":{"roles":[{"permissions":*}]}}',
  ],
  '/v1/replication': ['{"kind":"StageDeletes","keys":*}'],
};

export function* httpInputs(path: string): Inputs {
  yield* ANY_JSON.http;
  for (const template of HTTP_LISTS[path] ?? []) yield* jsonLists(template, MAX_BYTES.http);
  if (path === '/v1/replay') yield* replays();
}

function* replays(): Inputs {
  const empty = { kind: 'Replay', source: '', previous: 1, revision: 2, compactedRevision: 0 } as const;
  const replay = { ...empty, leases: [], endedLeases: [], events: [] };
  const deletion = deletionOf(Buffer.from('k'), 2);
  yield ['many revisions', encodeReplays(Array.from({ length: 1_000_000 }, () => replay))];
  yield ['many events', encodeReplays([{ ...replay, events: Array.from({ length: 2_000_000 }, () => deletion) }])];
}

export function* gatewayInputs(type: protobuf.Type): Inputs {
  const bytes = MAX_BYTES.gateway;
  yield* ANY_JSON.gateway;
  for (const path of unboundedFields(type)) {
    const template = path.reduceRight((inner, { name }) => `{"${name}":${inner}}`, '*');
    if (path.at(-1)!.repeated) yield* jsonLists(template, bytes);
    else yield [`${template} with a long string`, template.replace('*', `"${fill('eHh4', bytes)}"`)];
  }
  if (type.name !== 'TxnRequest') return;
  yield ['deep transactions', `${'{"success":[{"request_txn":'.repeat(100_000)}{}${'}]}'.repeat(100_000)}`];
  yield ['a long integer among objects', `{"x":4743856030204780040,"compare":${list('{}', ADMITTED_OBJECTS)}}`];
}

const UNKNOWN_FIELD = 15;
const EMPTY = Buffer.alloc(0);

function field(id: number, content: Uint8Array = EMPTY): Buffer {
  return Buffer.from(
    protobuf.Writer.create()
      .uint32(id * 8 + 2)
      .bytes(content)
      .finish(),
  );
}

function repeat(unit: Buffer, count = Math.floor(MAX_BYTES.grpc / unit.length)): Buffer {
  return Buffer.alloc(count * unit.length, unit);
}

export function* grpcInputs(type: protobuf.Type): Inputs {
  yield ['many unknown fields', repeat(field(UNKNOWN_FIELD))];
  yield ['deep groups', repeat(Buffer.of(UNKNOWN_FIELD * 8 + 3))];
  for (const path of unboundedFields(type)) {
    const { id, name, repeated } = path.at(-1)!;
    const wrap = (content: Buffer): Buffer =>
      path.slice(0, -1).reduceRight((inner, outer) => field(outer.id, inner), content);
    yield [`a long ${name}`, wrap(field(id, repeat(Buffer.from('x'))))];
    if (repeated) yield [`many ${name}`, wrap(repeat(field(id)))];
  }
  if (type.name === 'TxnRequest') yield* grpcTransactions();
}

function* grpcTransactions(): Inputs {
  const nest = (txn: Buffer): Buffer => field(2, field(4, txn));
  yield ['many nested compares', nest(repeat(field(1)))];
  // No list of this tree exceeds the limit on operations.
  const compares = repeat(field(1, field(3, Buffer.from('k'))), 24);
  yield ['a wide tree', [24, 24, 24].reduce((inner, count) => repeat(nest(inner), count), compares)];
  yield ['deep transactions', Array.from({ length: 10_000 }).reduce<Buffer>(nest, EMPTY)];
}

/** The paths to a message's lists, strings and bytes. */
function unboundedFields(type: protobuf.Type): protobuf.Field[][] {
  return type.fieldsArray.flatMap((one) => {
    if (one.repeated || one.type === 'bytes' || one.type === 'string') return [[one]];
    return one.resolvedType instanceof protobuf.Type
      ? unboundedFields(one.resolvedType).map((path) => [one, ...path])
      : [];
  });
}
