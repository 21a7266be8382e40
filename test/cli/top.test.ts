/** `quorate top` and `quorate profile` against a real cluster, including the commands of their guide. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { assertPrints, linesOf } from '../docs/console-lines.ts';
import { shellIn } from '../docs/loopback.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { UpCluster } from './testing/cluster.ts';

let cluster: UpCluster;
before(async () => {
  cluster = await UpCluster.start();
});
after(() => cluster[Symbol.asyncDispose]());

test('one endpoint is enough to find a busy prefix on another member', async () => {
  let isDone = false;
  const top = cluster.run(['top', `--endpoints=${cluster.endpoints[0]}`]).finally(() => {
    isDone = true;
  });
  while (!isDone) await cluster.client.at(cluster.endpoints[2]!).put('\x1b[2Jjobs/1', 'secret');
  const { code, stdout, stderr } = await top;
  assert.equal(code, 0, stderr);
  assert.equal(stdout.match(/memory budget in use/g)?.length, 3);
  assert.match(stdout, /PREFIX .*\n +\\x1b\[2Jjobs\/ +[1-9]/);
  assert.ok(!stdout.includes('\x1b') && !stdout.includes('secret'));
});

test('a client that does not read its watch is listed and can be disconnected', async (t) => {
  const endpoint = cluster.endpoints[1]!;
  const socket = connect(Number(new URL(endpoint).port), '127.0.0.1').on('error', () => {});
  t.after(() => socket.destroy());
  socket.write('GET /v1/watch?prefix=events/ HTTP/1.1\r\nHost: localhost\r\n\r\n');
  await once(socket, 'readable');
  const address = `127.0.0.1:${socket.localPort}`;
  const watch = await until('a lagging watch', async () => {
    for (let n = 0; n < 8; n++) await cluster.client.put('events/1', 'x'.repeat(1 << 20));
    return (await cluster.client.at(endpoint).top({ seconds: 1 })).lagging_watches[0] ?? null;
  });
  assert.deepEqual([watch.client, watch.key, watch.range_end], [address, 'events/', 'events0']);
  assert.ok(watch.revisions_behind > 0);
  assert.match((await cluster.run(['top', `--disconnect=${address}`])).stdout, /: closed 1 connection\n/);
  const again = await cluster.run(['top', `--disconnect=${address}`]);
  assert.equal(again.code, 1);
  assert.match(again.stderr, /no client is connected from/);
});

test('the commands of the guide work', async () => {
  await using directory = await temporaryDirectory();
  const shell = shellIn(directory.path);
  await shell.run(`export QUORATE_ENDPOINTS=${cluster.endpoints.join(',')}`);
  for (const section of ['Find the busiest clients and prefixes', 'Record a CPU profile']) {
    for (const line of linesOf('docs/guides/diagnose-load.md', section)) assertPrints(line, await shell.run(line.text));
  }
  const file = join(directory.path, 'member.cpuprofile');
  assert.match(await readFile(file, 'utf8'), /"functionName":"\(root\)"/);
  assert.match((await cluster.run(['profile', `--file=${file}`])).stderr, /already exists/);
});
