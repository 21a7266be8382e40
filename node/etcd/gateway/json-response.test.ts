// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import test from 'node:test';
import protobuf from 'protobufjs';
import fc from '../../../test/fast-check.ts';
import { protoRoot } from '../proto/reflected.ts';
import { messageToJson } from './json-response.ts';
import { gatewayRoutes } from './routes.ts';

const scalars = {
  bool: fc.boolean(),
  bytes: fc.uint8Array(),
  string: fc.string({ unit: 'binary' }),
  uint32: fc.nat(),
  int64: fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  uint64: fc.bigInt(0n, 2n ** 64n - 1n),
};

function messageOf(type: protobuf.Type, depth: number): fc.Arbitrary<object> {
  if (depth === 0) return fc.constant({});
  const valueIn = ({ type: name, resolvedType }: protobuf.Field): fc.Arbitrary<unknown> => {
    if (resolvedType instanceof protobuf.Type) return messageOf(resolvedType, depth - 1);
    return resolvedType instanceof protobuf.Enum ? fc.nat(5) : scalars[name as keyof typeof scalars];
  };
  if (type.oneofsArray.length > 0)
    return fc.oneof(...type.fieldsArray.map((field) => fc.record({ [field.name]: valueIn(field) })));
  const fields = type.fieldsArray.map((field) => [
    field.name,
    field.repeated ? fc.array(valueIn(field), { maxLength: 3 }) : valueIn(field),
  ]);
  return fc.record(Object.fromEntries(fields), { requiredKeys: [] });
}

test('every response of the gateway converts to the same JSON as with protobufjs', async () => {
  for (const { response } of gatewayRoutes.values()) {
    const type = protoRoot().lookupType(response);
    const property = fc.property(messageOf(type, 5), (message) => {
      const bytes = Buffer.from(type.encode(type.fromObject(message)).finish());
      const expected = type.toObject(type.decode(bytes), { longs: String, bytes: String, enums: String });
      assert.deepEqual(JSON.parse(messageToJson(response, [bytes])), expected);
    });
    await fc.assert(property, { numRuns: 30 });
  }
});
