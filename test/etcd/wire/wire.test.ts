/**
 * Compares `quorate etcd` with etcd below the parsed response: statuses, headers, trailers, framing, and when a stream
 * ends. Both servers run the same scenarios in the same order, so their revisions are equal too.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import {
  acceptedDifferences,
  buildDifferences,
  differencesBefore37,
  HANGS_SINCE_37,
  type Match,
} from './accepted-differences.ts';
import { differencesOf } from './compare.ts';
import { requestScenarios, tokenScenarios } from './request-scenarios.ts';
import { rpcAuthScenarios, rpcScenarios } from './rpc-scenarios.ts';
import type { Scenario } from './scenario.ts';
import { Server } from './server.ts';
import { promotion, streamScenarios } from './stream-scenarios.ts';

const servers = await Promise.all([Server.spawn('etcd'), Server.spawn('Quorate')]);
const [etcd, quorate] = servers;
const unseen = new Set<Match>(acceptedDifferences.flatMap(({ matches }) => matches));
const accepted = [...unseen, ...buildDifferences];
let isBefore37: boolean;

before(async () => {
  await Promise.all(servers.map((server) => server.setUp()));
  isBefore37 = (await etcd.minorVersion()) < 7;
  if (isBefore37) accepted.push(...differencesBefore37);
});

after(() => Promise.all(servers.map((server) => server.remove())));

async function compare(scenarios: readonly Scenario[], { hasAuth } = { hasAuth: false }): Promise<void> {
  await Promise.all(servers.map((server) => server.setAuth(hasAuth)));
  const unexpected: string[] = [];
  for (const { name, run } of scenarios) {
    if (!isBefore37 && HANGS_SINCE_37.test(name)) {
      for (const match of unseen) if (match[0].test(name)) unseen.delete(match);
      continue;
    }
    const runOn = (server: Server) =>
      run(server).catch((cause: unknown) => {
        throw new Error(`${name} failed on ${server.product}`, { cause });
      });
    for (const difference of differencesOf(...(await Promise.all([runOn(etcd), runOn(quorate)])))) {
      const matches = accepted.filter(([scenario, pattern]) => scenario.test(name) && pattern.test(difference));
      for (const match of matches) unseen.delete(match);
      if (matches.length === 0) unexpected.push(`${name}: ${difference.slice(0, 300)}`);
    }
  }
  assert.ok(unexpected.length === 0, `Fix or accept these differences (etcd -> Quorate):\n${unexpected.join('\n')}`);
}

test('every RPC succeeds, fails, half-closes and is canceled as in etcd', () => compare(rpcScenarios));
test('paths, headers and JSON are read as in etcd', () => compare(requestScenarios));
test('tokens are read from the same headers as in etcd', () => compare(tokenScenarios, { hasAuth: true }));
test('every RPC authenticates as in etcd', () => compare(rpcAuthScenarios, { hasAuth: true }));
test('streams and waiting calls behave as in etcd', () => compare(streamScenarios));
test('a learner is promoted as in etcd', () => compare([promotion]));
test('every accepted difference still occurs', () => assert.deepEqual([...unseen], []));
