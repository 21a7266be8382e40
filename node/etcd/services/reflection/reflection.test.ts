// @test {"sharesProcess": false}

import assert from 'node:assert/strict';
import test from 'node:test';
import protobuf from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor.js';
import { protoRoot } from '../../proto/reflected.ts';
import type { Message } from '../../testing/grpc-client.ts';
import { startTestEtcd } from '../../testing/start-test-etcd.ts';

test('concurrent requests build the descriptors once, and their symbols stay out of the lookup cache', async (t) => {
  const { client } = await startTestEtcd(t);
  const describe = t.mock.method(protoRoot() as never as { toDescriptor(): unknown }, 'toDescriptor');
  const lookup = t.mock.method(protoRoot(), 'lookup');
  const stream = client.open('/grpc.reflection.v1.ServerReflection/ServerReflectionInfo', [
    'grpc.reflection.v1.ServerReflectionRequest',
    'grpc.reflection.v1.ServerReflectionResponse',
  ]);
  for (let n = 0; n < 5; n += 1) stream.send({ file_containing_symbol: 'misspelled' });
  for (let n = 0; n < 5; n += 1) await stream.next();
  assert.equal(describe.mock.callCount(), 1);
  assert.ok(!lookup.mock.calls.some((call) => call.arguments[0] === 'misspelled'));
});

for (const version of ['v1', 'v1alpha']) {
  test(`reflection ${version} describes the services and their types`, async (t) => {
    const { client } = await startTestEtcd(t);
    const name = `grpc.reflection.${version}`;
    const stream = client.open(`/${name}.ServerReflection/ServerReflectionInfo`, [
      `${name}.ServerReflectionRequest`,
      `${name}.ServerReflectionResponse`,
    ]);
    stream.send({ list_services: '*' });
    const { service } = (await stream.next())['list_services_response'] as { service: { name: string }[] };
    const services = service.map((one) => one.name);
    for (const one of [
      'etcdserverpb.KV',
      'etcdserverpb.Cluster',
      'grpc.health.v1.Health',
      `${name}.ServerReflection`,
    ]) {
      assert.ok(services.includes(one), one);
    }
    for (const symbol of [
      ...services,
      'etcdserverpb.KV.Range',
      'etcdserverpb.RangeRequest.SortOrder',
      'mvccpb.KeyValue',
    ]) {
      stream.send({ file_containing_symbol: symbol });
      const response = await stream.next();
      const root = rootOf(response);
      assert.ok(root.lookup(symbol.replace(/\.Range$/, '')) !== null, symbol);
    }
    for (const symbol of ['etcdserverpb.Nothing', 'etcdserverpb.KV.Nothing', '']) {
      stream.send({ file_containing_symbol: symbol });
      assert.equal((await stream.next())['error_response']?.error_code, 5, symbol);
    }
    for (const [request, code] of [
      [{ file_by_filename: 'nothing.proto' }, 5],
      [{ file_containing_extension: { containing_type: 'mvccpb.KeyValue' } }, 5],
      [{ all_extension_numbers_of_type: 'mvccpb.Nothing' }, 5],
      [{}, 3],
    ] as const) {
      stream.send(request);
      assert.equal((await stream.next())['error_response']?.error_code, code, JSON.stringify(request));
    }
    stream.send({ host: 'db', all_extension_numbers_of_type: 'mvccpb.KeyValue' });
    const { valid_host, all_extension_numbers_response: extensions } = await stream.next();
    assert.deepEqual([valid_host, extensions], ['db', { base_type_name: 'mvccpb.KeyValue', extension_number: [] }]);
    stream.send({ file_by_filename: 'v3lockpb.proto' });
    const root = rootOf(await stream.next());
    assert.equal(root.lookupType('v3lockpb.LockResponse').fields['header']?.type, '.etcdserverpb.ResponseHeader');
    stream.end();
    assert.equal((await stream.ended).code, 0);
  });
}

/** Assembles the files of a response as a client does. Throws on an unresolved reference. */
function rootOf(response: Message): protobuf.Root {
  const file = (response['file_descriptor_response'].file_descriptor_proto as Buffer[]).map((bytes) =>
    descriptor.FileDescriptorProto.decode(bytes),
  );
  const names = file.map((one) => (one as unknown as { name: string }).name);
  for (const one of file) for (const imported of one.dependency ?? []) assert.ok(names.includes(imported), imported);
  const root = (protobuf.Root as unknown as { fromDescriptor(set: object): protobuf.Root }).fromDescriptor({ file });
  root.resolveAll();
  return root;
}
