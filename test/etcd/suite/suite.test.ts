// @test {"runsAlone": true, "releaseOnly": true}
// etcd's tests allow ten seconds for most steps.

/** Runs etcd's own end-to-end tests, which start the server with etcd's command line, against `quorate etcd`. */
import assert from 'node:assert/strict';
import { readFile, rm } from 'node:fs/promises';
import { availableParallelism } from 'node:os';
import { after, describe, test } from 'node:test';
import { testsRealEtcd } from '../server-under-test.ts';
import { EtcdSuite } from './etcd-suite.ts';
import { expectedFailures } from './expected-failures.ts';

/** These tests skip themselves with any server, because etcd has not implemented them. No other test may skip. */
const SKIPPED_UPSTREAM = /^Test(?:Downgrade|MoveLeader|Snapshot)With\w+Auth$/;
/** Replaces the runner's limit for one test, which would apply to the whole group. Go limits each test. */
const SUITE_TIMEOUT_MS = 90 * 60_000;

/** Many tests allow ten seconds in total, including the start of three members, which needs two cores. */
const CONCURRENCY = Math.max(1, Math.floor(availableParallelism() / 2));

const suite = await EtcdSuite.build();
const names = await suite.list(process.env['QUORATE_ETCD_TESTS'] ?? '.');
assert.notEqual(names.length, 0, "QUORATE_ETCD_TESTS matches none of etcd's tests");

describe("etcd's tests/common", { concurrency: CONCURRENCY, timeout: SUITE_TIMEOUT_MS }, () => {
  let keepsLogs = false;
  after(() => (keepsLogs ? undefined : rm(suite.directory, { recursive: true })));

  for (const name of names) {
    const { title, outcome } = expectationOf(name);
    test(title, async () => {
      const result = await suite.run(name);
      keepsLogs ||= result.outcome !== outcome;
      assert.equal(result.outcome, outcome, `${name} ${result.outcome}: see ${result.log}\n${result.failures}`);
    });
  }
});

test('every expected failure is a test of the suite, and the manual gives its reason', async () => {
  const all = await suite.list('.');
  const page = await readFile(new URL('../../../docs/internals/testing.md', import.meta.url), 'utf8');
  const documented = [...page.matchAll(/^\| `(Test\w+)` \| (.*) \|$/gm)].map(([, name, reason]) => [name, reason]);
  assert.deepEqual(documented, [...expectedFailures]);
  for (const name of expectedFailures.keys()) assert.ok(all.includes(name), `the suite has no test ${name}`);
});

function expectationOf(name: string): { readonly title: string; readonly outcome: string } {
  if (SKIPPED_UPSTREAM.test(name)) return { title: `${name} is disabled upstream`, outcome: 'skipped' };
  if (expectedFailures.has(name) && !testsRealEtcd) return { title: `${name} fails as expected`, outcome: 'failed' };
  return { title: name, outcome: 'passed' };
}
