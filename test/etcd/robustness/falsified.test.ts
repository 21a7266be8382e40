// @test {"releaseOnly": true}

/** Checks that etcd's robustness tests detect falsified responses. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { Cluster } from './cluster.ts';
import { EtcdTests, type Verdict } from './etcd-tests.ts';
import { recordTraffic } from './phase.ts';
import { quorate } from './stores.ts';

let directory: string;
let tests: EtcdTests;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'quorate-robustness-'));
  tests = await EtcdTests.build(directory);
});

after(async () => {
  await rm(directory, { recursive: true, force: true });
});

for (const [fault, broken] of [
  ['stale-read', /^linearization: Failure/],
  ['lost-event', /^watch: Failure/],
] as const) {
  test(`the checker detects a ${fault}`, async () => {
    const { outcome, reason } = await checkWithFaultyProxy(fault);
    assert.equal(outcome, 'violated');
    assert.match(reason, broken);
  });
}

async function checkWithFaultyProxy(fault: string): Promise<Verdict> {
  const history = join(directory, fault);
  const data = join(history, 'members');
  await mkdir(data, { recursive: true });
  const store = quorate();
  const cluster = await Cluster.start(store.launch, data);
  try {
    const faultyProxy = await tests.falsify(fault, cluster.urls[0]!);
    const traffic = { profile: 'EtcdTrafficDeleteLeases', urls: [faultyProxy.url], directory: history };
    try {
      await recordTraffic(tests, traffic, () => cluster.progress(60));
    } finally {
      await faultyProxy.stop();
    }
    return await tests.check(history, await store.handOver(cluster, history));
  } finally {
    await cluster.shutDown();
  }
}
