/**
 * Tests that every query of the members' dashboard returns data from a Prometheus that has scraped an active cluster.
 * Prometheus scrapes that cluster under two namespaces, and also another program. No query may mix them.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { joinCluster, QuorateError } from '../../client/index.ts';
import { issue, makeCa } from '../../node/transport/testing/certificates.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { expandLegend } from './dashboard-file.ts';
import { panelQueries } from './panel-queries.ts';
import { Prometheus, type Sample, type Target } from './prometheus.ts';

const NAMESPACES = ['shop', 'staging'];

describe("the members' dashboard", () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-certificates-'));
  const register = new Registry();
  collectDefaultMetrics({ register });
  const otherProgram = createServer((_, response) => {
    void register.metrics().then((text) => response.setHeader('content-type', register.contentType).end(text));
  });
  let cluster: LocalCluster | undefined;
  let prometheus: Prometheus | undefined;

  before(async () => {
    cluster = await LocalCluster.form(3, ['--request-timeout=1s', ...(await peerTls(directory))]);
    // Once this member has joined, the whole cluster rejects writes that need more space.
    const newMember = await cluster.add(['--min-free-space=1TiB', '--resume-free-space=1TiB']);
    await once(otherProgram.listen(0, '127.0.0.1'), 'listening');
    const { port } = otherProgram.address() as AddressInfo;
    prometheus = await Prometheus.start([
      ...cluster.members.flatMap(targetsOf),
      ...targetsOf(newMember).map(({ address, labels }) => ({
        address,
        labels: { ...labels, pod: 'down', __metrics_path__: '/missing' },
      })),
      { address: `127.0.0.1:${port}`, labels: { namespace: 'shop', pod: 'web' } },
    ]);
    await live(cluster, newMember, prometheus);
    await until('the other program', async () => (await prometheus!.query('up{pod="web"} == 1'))[0] ?? null);
  });

  after(async () => {
    await prometheus?.stop();
    otherProgram.close();
    await cluster?.remove();
    rmSync(directory, { recursive: true });
  });

  const queries = panelQueries('members', '1m');
  for (const panel of new Set(queries.map((query) => query.panel))) {
    test(panel, async () => {
      for (const { expr, legend } of queries.filter((query) => query.panel === panel)) {
        // A tile shows only the worst cluster, but must rank all of them.
        const ranked = expr.replace(/^(topk|bottomk)\(1,/, `$1(${NAMESPACES.length},`);
        const samples = await until(`data for ${expr}`, () => dataOf(prometheus!, ranked), { timeoutMs: 20_000 });
        const names = samples.map(({ metric }) => expandLegend(legend, metric));
        for (const name of names) assert.match(name, /^(shop|staging)\/db\b/, expr);
        assert.deepEqual(names, [...new Set(names)], `two series of ${expr} have the same legend`);
      }
    });
  }
});

/**
 * Generates activity: writes, a watch, a snapshot, a leadership transfer, a leader crash, quorum loss and rejected
 * writes.
 */
async function live(cluster: LocalCluster, newMember: Member, prometheus: Prometheus): Promise<void> {
  const [client, initialMembers] = [cluster.client(), cluster.members.filter((member) => member !== newMember)];
  const watch = client.watch({ prefix: 'key/' });
  for (let i = 0; i < 10; i++) await client.put(`key/${i}`, 'value');
  await client.get('key/1');
  const range = { method: 'POST', body: JSON.stringify({ key: Buffer.from('key/1').toString('base64') }) };
  for (const { url } of initialMembers) await fetch(`${url}/v3/kv/range`, range);
  // `increase` misses an event that precedes the first scrape.
  await until('a scrape of every member', () =>
    dataOf(prometheus, `count by (namespace) (up{pod!="web"} == 1) == ${cluster.members.length}`),
  );
  // Retry the leadership transfer, because it fails if the target gets no CPU for an election timeout.
  await until('the hand-over', () =>
    client.transferLeader().then(
      () => true,
      (error: QuorateError) => {
        if (error.code === 'transfer_failed') return null;
        throw error;
      },
    ),
  );
  // A member's counters are lost when its process exits, so it must be scraped twice first.
  await until('a scraped step down', () => dataOf(prometheus, 'increase(quorate_step_downs_total[5m]) > 0'));
  await joinCluster(client, cluster.client([newMember]), { asLearner: true });
  await until('a scraped snapshot', () => dataOf(prometheus, 'increase(quorate_snapshots_sent_total[5m]) > 0'));
  const first = await cluster.leader(initialMembers);
  await cluster.kill(first);
  const second = await cluster.leader(initialMembers.filter((member) => member !== first));
  await cluster.kill(second);
  // The third member is alone, so it loses its elections.
  await until('a lost election', () => dataOf(prometheus, 'quorate_elections_lost_total{reason="TimedOut"} > 0'));
  for (const member of [first, second]) cluster.restart(member);
  await cluster.settled();
  await until('refused writes', async () => {
    await client.put('one more', 'value').catch((error: unknown) => assert.ok(error instanceof QuorateError));
    return dataOf(prometheus, 'rate(quorate_proposals_refused_total[1m]) > 0');
  });
  await watch.close();
}

/** The result of a query, once it has separate series for both namespaces. */
async function dataOf(prometheus: Prometheus, expr: string): Promise<readonly Sample[] | null> {
  const samples = await prometheus.query(expr);
  return NAMESPACES.every((namespace) => samples.some(({ metric }) => metric['namespace'] === namespace))
    ? samples
    : null;
}

/** A member as a scrape target in each namespace, with the labels of the operator's PodMonitor. */
function targetsOf({ url, name }: Member): Target[] {
  return NAMESPACES.map((namespace) => ({
    address: new URL(url).host,
    labels: { namespace, quorate_dev_cluster: 'db', pod: name },
  }));
}

async function peerTls(directory: string): Promise<readonly string[]> {
  const files = {
    keyPath: path.join(directory, 'key'),
    certPath: path.join(directory, 'cert'),
    caPath: path.join(directory, 'ca'),
    allowedNames: null,
  };
  await issue(await makeCa('test'), files, ['127.0.0.1']);
  return [`--peer-tls-key=${files.keyPath}`, `--peer-tls-cert=${files.certPath}`, `--peer-tls-ca=${files.caPath}`];
}
