/** Tests that a member can serve every log entry to an archiver, long after it has truncated its log. */
import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import { LocalCluster } from '../harness/local-cluster.ts';

const MIB = 1024 * 1024;

/** Reads the entries in a range from a member, as a digest of each. */
async function readLog(url: string, from: number, through: number): Promise<string[]> {
  const response = await fetch(`${url}/v1/log?from=${from}`);
  assert.equal(response.status, 200);
  const digests: string[] = [];
  for await (const entries of readLogChunks(response.body!)) {
    for (const { index, term, data } of entries) {
      assert.equal(index, from + digests.length);
      digests.push(`${index} ${term} ${createHash('sha256').update(data).digest('hex')}`);
      if (index === through) return digests;
    }
  }
  throw new Error(`the log ended after entry ${from + digests.length - 1}`);
}

const cutAtOnce = ['--max-log-size=1MiB', '--log-tail-size=0'];

test('a member whose log was read once serves all entries ever written, also after a crash', async (t) => {
  const cluster = await LocalCluster.form(1, cutAtOnce);
  t.after(() => cluster.remove());
  const [member] = cluster.members as [(typeof cluster.members)[0]];
  await cluster.client().put('key', 'first');
  await readLog(member.url, 2, 2);
  for (let at = 0; at < 50; at++) await cluster.client().put('key', randomBytes(MIB));
  const { applied, first_index } = await cluster.reportedStatusOf(member);
  assert.ok(first_index! > 20, 'the member itself has long cut the log');
  const entries = await readLog(member.url, 2, applied!);
  await cluster.kill(member);
  cluster.restart(member);
  await cluster.settled();
  assert.deepEqual(await readLog(member.url, 30, applied!), entries.slice(28));
});

test('a member whose log was never read reports its first available entry', async (t) => {
  const cluster = await LocalCluster.form(1, cutAtOnce);
  t.after(() => cluster.remove());
  const [member] = cluster.members;
  for (let at = 0; at < 50; at++) await cluster.client().put('key', randomBytes(MIB));
  const refused = await fetch(`${member!.url}/v1/log?from=2`);
  const { error } = (await refused.json()) as { error: { code: string; first_index: number } };
  assert.deepEqual([refused.status, error.code], [410, 'entries_gone']);
  await readLog(member!.url, error.first_index, (await cluster.reportedStatusOf(member!)).applied!);
});
