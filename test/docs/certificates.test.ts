// @test {"releaseOnly": true}

/** Runs the rarer procedures of docs/guides/certificates.md. test/machines/ runs the others under systemd. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../harness/until.ts';
import { linesOf, root } from './console-lines.ts';
import { loopbackMachines } from './loopback-machines.ts';

test('a cluster with the example member.yaml accepts writes after every step of replacing its CAs', async () => {
  await using machines = await loopbackMachines();
  const { shell } = machines;
  const [init, ...setup] = linesOf('docs/guides/deploy-on-machines.md', 'Create the cluster');
  await machines.follow([init!]);
  await shell.run(`for member in pki/members/*; do cp ${root}/examples/machines/member.yaml $member; done`);
  await machines.follow(setup);

  for (const line of linesOf('docs/guides/certificates.md', 'Replace the CAs')) {
    // A follower may have to catch up before all are healthy.
    if (line.text === 'quorate status')
      await until('all members to be healthy', () => shell.run(line.text), { retryOnError: true });
    else await machines.follow([line]);
    await shell.run('quorate put greeting again --timeout 1m');
  }
  await assert.rejects(
    shell.run('quorate get greeting --timeout 2s --connection old-pki/users/admin/connection.json'),
    /no member answered/,
  );
  assert.doesNotMatch(await shell.run('quorate status 2>&1 || true'), /warning/);
});
