import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import protobuf from 'protobufjs';
import { gatewayRoutes } from '../../node/etcd/gateway/routes.ts';
import { routes } from '../../node/http-api/routes.ts';
import { seed } from '../seed.ts';
import { Random } from '../simulation/random.ts';
import { EPISODES_PER_CYCLE, planEpisode } from './episode.ts';
import { Draw } from './requests/draw.ts';
import { operationNamed, operations } from './requests/operations.ts';
import { drawMessage, fieldsOf } from './requests/proto-message.ts';
import { rpcs } from './requests/rpcs.ts';

const KEYS = 1_000_000;

function drawOf(index: number): Draw {
  const random = new Random(`${seed}/${index}`);
  return new Draw(random, random.fork('detail'), { keys: KEYS, revision: 1000 });
}

/** Reads the files as text, independently of the schema that the generator uses. */
function declaredRpcs(): string[] {
  return globSync(join(import.meta.dirname, '../../node/etcd/proto/*.proto')).flatMap((file) => {
    const [head, ...services] = readFileSync(file, 'utf8').split(/^service /m);
    const packageName = /^package (.*);/m.exec(head!)![1];
    return services.flatMap((text) =>
      [...text.matchAll(/rpc (\w+)\(/g)].map(([, name]) => `${packageName}.${text.split(' ')[0]}/${name}`),
    );
  });
}

test('one cycle of episodes calls every RPC and route that a member serves', () => {
  const episodes = Array.from({ length: EPISODES_PER_CYCLE }, (_, at) => planEpisode(seed, at + 1, KEYS));
  const called = new Set(episodes.flatMap(({ behaviors }) => behaviors.map(({ operation }) => operation.name)));
  const served = [
    ...declaredRpcs(),
    ...[...gatewayRoutes.keys()].map((path) => `POST /v3/${path}`),
    ...routes.flatMap(({ path, methods }) => Object.keys(methods).map((method) => `${method} ${path}`)),
  ];
  assert.ok(served.includes('etcdserverpb.KV/Range'));
  assert.deepEqual(
    served.filter((name) => !called.has(name)),
    [],
  );
});

test('every field of every request message is drawn', () => {
  for (const [path, rpc] of rpcs) {
    const missing = fieldsOf(rpc.resolvedRequestType!);
    const visit = (type: protobuf.Type, message: object): void => {
      for (const [name, value] of Object.entries(message)) {
        const field = type.fields[name]!;
        missing.delete(field);
        if (field.resolvedType instanceof protobuf.Type)
          for (const inner of [value].flat()) visit(field.resolvedType, inner);
      }
    };
    for (let at = 0; at < 1000 && missing.size > 0; at++) {
      visit(rpc.resolvedRequestType!, drawMessage(rpc.resolvedRequestType!, drawOf(at)));
    }
    assert.deepEqual(
      [...missing].map(({ fullName }) => fullName),
      [],
      path,
    );
  }
});

test('every query parameter that a route accepts is drawn', () => {
  const parameters = ['key', 'key_base64', 'prefix', 'prefix_base64', 'from', 'to', 'limit', 'a_future_option'];
  const paths = Array.from(
    { length: 1000 },
    (_, at) => operationNamed('GET /v1/kv').draw([drawOf(at)], parameters).path,
  );
  const drawn = new Set(paths.flatMap((path) => [...new URLSearchParams(path.split('?')[1]).keys()]));
  assert.deepEqual(
    parameters.filter((name) => !drawn.has(name)),
    [],
  );
});

test('the seed determines the episodes and their requests', () => {
  assert.deepEqual(planEpisode(seed, 7, KEYS), planEpisode(seed, 7, KEYS));
  assert.notDeepEqual(planEpisode(seed, 7, KEYS), planEpisode(seed + 1, 7, KEYS));
  for (const [at, operation] of operations.entries()) {
    assert.deepEqual(operation.draw([drawOf(at)], ['prefix']), operation.draw([drawOf(at)], ['prefix']));
  }
});
