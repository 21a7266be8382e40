// @test {"releaseOnly": true}

/** Runs the rarer procedures of docs/guides/certificates.md. test/machines/ runs the others under systemd. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../harness/until.ts';
import { Section } from '../machines/manual.ts';
import { linesOf, root } from './console-lines.ts';
import { loopbackMachines } from './loopback-machines.ts';

const CERTIFICATES = 'docs/guides/certificates.md';

test('a cluster with the example member.yaml accepts writes after every step of replacing its CAs', async () => {
  await using machines = await loopbackMachines();
  const { shell } = machines;
  const [init, ...setup] = linesOf('docs/guides/deploy-on-machines.md', 'Create the cluster');
  await machines.follow([init!]);
  await shell.run(`for member in pki/members/*; do cp ${root}/examples/machines/member.yaml $member; done`);
  await machines.follow(setup);

  await shell.run('cp -r pki/users/admin old-admin');
  const guide = new Section(CERTIFICATES, 'Replace the CAs');
  const renewal = new Section(CERTIFICATES, 'Renew certificates');
  const distribution = [renewal.step(1).slice(-1), ...[2, 3, 5].map((number) => renewal.step(number))];
  for (const line of [
    guide.step(1),
    guide.step(2),
    guide.step(3),
    ...distribution,
    guide.step(4),
    guide.step(2),
  ].flat()) {
    // A follower may have to catch up before all are healthy.
    if (line.text === 'quorate status')
      await until('all members to be healthy', () => shell.run(line.text), { retryOnError: true });
    else await machines.follow([line]);
    await shell.run('quorate put greeting again --timeout 1m');
  }
  await assert.rejects(
    shell.run('quorate get greeting --timeout 2s --connection old-admin/connection.json --ca pki/ca/client-ca.crt'),
    /no member answered/,
  );
  assert.doesNotMatch(await shell.run('quorate status 2>&1 || true'), /warning/);
});
