/** Tests data format upgrades, using a build that supports one more format. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { NEWEST_FORMAT } from '../../node/formats/data-formats.ts';
import { run } from '../cli/testing/program.ts';
import { LocalCluster, type Member } from '../harness/local-cluster.ts';
import { until } from '../harness/until.ts';
import { buildOfFormat } from './build-of-format.ts';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

test('the format advances when all members support it, and the old build can start only before that', async () => {
  await using build = await buildOfFormat(ROOT, NEWEST_FORMAT + 1);
  const newer = build.program;
  const cluster = await LocalCluster.form(3);
  try {
    const client = cluster.client();
    const replace = async (member: Member, program?: string): Promise<void> => {
      await cluster.kill(member);
      cluster.restart(member, program);
      await cluster.settled();
      await client.put('upgraded', member.name);
    };
    const formatOf = async (member: Member) => (await cluster.reportedStatusOf(member)).cluster_format;
    const [first, second, third] = cluster.members as [Member, Member, Member];

    await replace(first, newer);
    await replace(second, newer);
    assert.ok((await formatOf(first))! <= NEWEST_FORMAT);
    await replace(second);
    await replace(second, newer);
    assert.ok((await formatOf(third))! <= NEWEST_FORMAT);

    await replace(third, newer);
    await until('the new format everywhere', async () => {
      const formats = await Promise.all(cluster.members.map(formatOf));
      return formats.every((format) => format === NEWEST_FORMAT + 1) ? true : null;
    });

    await cluster.kill(first);
    cluster.restart(first);
    const stopped = await until('the old build to stop', async () => {
      const status = await cluster.statusOf(first);
      return status?.state === 'Parked' ? status : null;
    });
    assert.equal(stopped.reason, 'NewerFormat');
    await replace(first, newer);
    assert.equal((await client.get('upgraded'))?.value, first.name);

    // The old build can save and verify a backup in the new format, but immediately refuses to restore it.
    const [backup, restored] = [join(cluster.directory, 'backup'), join(cluster.directory, 'restored')];
    const saved = await run(['snapshot', 'save', backup, `--endpoints=${first.url}`]);
    assert.equal(saved.code, 0, saved.stderr);
    const { code, stderr } = await run(['snapshot', 'restore', backup, `--data-dir=${restored}`]);
    assert.equal(code, 1);
    assert.match(
      stderr,
      new RegExp(
        `^quorate: the data in ${backup} has format ${NEWEST_FORMAT + 1}, but this version supports formats up to`,
      ),
    );
    assert.equal(existsSync(restored), false);
  } finally {
    await cluster.remove();
  }
});
