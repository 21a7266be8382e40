/**
 * Runs the commands of the guides to machines and their certificates, with loopback ports in
 * place of the three machines. The steps that need root run in test/machines/.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { start } from '../cli/testing/program.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, type Line, linesOf } from './console-lines.ts';
import { Loopback, shellIn } from './loopback.ts';
import { loopbackMachines } from './loopback-machines.ts';

const PAGE = 'docs/guides/deploy-on-machines.md';
const CERTIFICATES = 'docs/guides/certificates.md';

test('the three commands form a cluster', async () => {
  await using directory = await temporaryDirectory();
  const loopback = await Loopback.reserve();
  const shell = shellIn(directory.path);
  await using members = new AsyncDisposableStack();
  for (const line of linesOf(PAGE, 'Run without systemd')) {
    const text = loopback.exchange(line.text);
    const [, name] = /^quorate node --name (\w+) /.exec(text) ?? [];
    // A follower may have to catch up before all are healthy.
    if (text === 'quorate status') await until('all members to be healthy', () => shell.run(text).catch(() => null));
    else if (name === undefined) assertPrints(line, await shell.run(text));
    else members.use(start(text.replace('quorate-data', `${directory.path}/${name}`).split(/ +/).slice(1)));
  }
});

test('quorate cert sets up mutual TLS that etcdctl, curl and OpenSSL accept, and revokes a certificate', async () => {
  await using machines = await loopbackMachines();
  const { shell } = machines;
  await machines.follow(linesOf(PAGE, 'Create the cluster'));
  await machines.follow(linesOf(CERTIFICATES, 'Add an application'));

  const verify = (file: string, ca: string, purpose: string): Promise<string> =>
    shell.run(
      `openssl verify -x509_strict -purpose ${purpose} -crl_check -CRLfile m1/etc/${ca}.crl -CAfile m1/etc/${ca}-ca.crt ${file}`,
    );
  for (const ca of ['peer', 'client'])
    for (const purpose of ['sslserver', 'sslclient']) await verify(`m2/etc/${ca}.crt`, ca, purpose);
  await verify('pki/users/admin/client.crt pki/users/shop/client.crt', 'client', 'sslclient');
  await assert.rejects(verify('pki/users/admin/client.crt', 'peer', 'sslclient'), /unable to get local issuer/);

  await shell.run('cp -r pki/users/shop revoked');
  await machines.follow(linesOf(CERTIFICATES, 'Revoke certificates').map(withShortTimeout));
  await assert.rejects(verify('revoked/client.crt', 'client', 'sslclient'), /certificate revoked/);
  assert.equal(await shell.run('quorate get shop/greeting --connection pki/users/shop/connection.json'), 'hello');
});

/** A rejected certificate is retried until the timeout. */
function withShortTimeout(line: Line): Line {
  return { ...line, text: line.text.replace(' || ', ' --timeout 2s || ') };
}
