import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, test } from 'node:test';
import { stringify } from 'yaml';
import { kubeconfigApiServer } from '../../operator/kube/kubeconfig.ts';
import { kubercPolicy } from './kuberc.ts';

const home = await mkdtemp(path.join(tmpdir(), 'quorate-kuberc-'));
after(() => rm(home, { recursive: true }));
for (const directory of ['.kube', 'bin', 'other']) {
  await mkdir(path.join(home, directory));
  const script = `#!/bin/sh\necho '{"status": {"token": "${directory}"}}'`;
  await writeFile(path.join(home, directory, 'login'), script, { mode: 0o755 });
}
const kuberc = path.join(home, '.kube/kuberc');

function setPolicy(credentialPluginPolicy?: string, credentialPluginAllowlist?: object[]): Promise<void> {
  const header = { apiVersion: 'kubectl.config.k8s.io/v1beta1', kind: 'Preference' };
  return writeFile(kuberc, stringify({ ...header, credentialPluginPolicy, credentialPluginAllowlist }));
}

/** Resolves with the directory of the plugin that ran. */
async function logIn(exec: object, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const file = path.join(home, 'config');
  const content = {
    'current-context': 'dev',
    contexts: [{ name: 'dev', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server: 'https://127.0.0.1:6443' } }],
    users: [{ name: 'u', user: { exec } }],
  };
  await writeFile(file, stringify(content));
  const pluginPolicy = kubercPolicy({ HOME: home, PATH: path.join(home, 'bin'), ...env });
  const server = await kubeconfigApiServer({ files: [file], pluginPolicy });
  return String((await server.credentials(false))['authorization']).replace('Bearer ', '');
}

test('any plugin runs without a kuberc, without a policy, and with KUBERC=off', async () => {
  await rm(kuberc, { force: true });
  assert.equal(await logIn({ command: 'other/login' }), 'other');
  for (const policy of [undefined, 'AllowAll']) {
    await setPolicy(policy);
    assert.equal(await logIn({ command: 'other/login' }), 'other');
  }
  await setPolicy('DenyAll');
  assert.equal(await logIn({ command: 'other/login' }, { KUBERC: 'off' }), 'other');
});

test('an allowlist matches by name or path, and the program that was checked is the one that runs', async () => {
  for (const entry of [{ command: 'login' }, { name: 'login' }, { command: path.join(home, 'bin/login') }]) {
    await setPolicy('Allowlist', [{ command: 'not-installed' }, entry]);
    assert.equal(await logIn({ command: 'bin/login' }), 'bin');
    assert.equal(await logIn({ command: 'login', env: [{ name: 'PATH', value: path.join(home, 'other') }] }), 'bin');
    await assert.rejects(logIn({ command: 'other/login' }), /other\/login is not allowed by .*kuberc: set/);
  }
});

test('DenyAll, an invalid policy and an unreadable file allow no plugin', async () => {
  const entries = [{ command: 'login' }];
  for (const [policy, allowlist] of [
    ['DenyAll'],
    ['Allowlist'],
    ['allowlist', entries],
    [undefined, entries],
  ] as const) {
    await setPolicy(policy, allowlist);
    await assert.rejects(logIn({ command: 'login' }), /login is not allowed/);
  }
  await writeFile(kuberc, 'kind: [');
  await assert.rejects(logIn({ command: 'login' }), /^Error: kuberc .*kuberc: /);
  await assert.rejects(logIn({ command: 'login' }, { KUBERC: path.join(home, 'absent') }), /absent: ENOENT/);
});
