import assert from 'node:assert/strict';
import test from 'node:test';
import type { Container } from '../../kube/kinds.ts';
import { findCertificateSetting, findHiddenSettings } from './etcd-client-certificates.ts';

const find = (etcd: Omit<Container, 'name'>) => findCertificateSetting([{ name: 'proxy' }, { name: 'etcd', ...etcd }]);
const script = (text: string) => ({ command: ['sh', '-c', text] });
const variable = (name: string, value: string) => ({ env: [{ name, value }] });

test('a flag, a variable or a start script can require client certificates', () => {
  assert.equal(find({ args: ['--client-cert-auth', '--name=a'] }), '--client-cert-auth');
  assert.equal(find({ command: ['etcd', '--trusted-ca-file', '/tls/ca.crt'] }), '--trusted-ca-file');
  assert.equal(find(script('exec etcd \\\n  --client-cert-auth="true"\\\n  --name a')), '--client-cert-auth');
  assert.equal(find(script('export ETCD_CLIENT_CERT_AUTH=1; etcd')), 'ETCD_CLIENT_CERT_AUTH');
  assert.equal(find(variable('ETCD_CLIENT_CERT_AUTH', 'true')), 'ETCD_CLIENT_CERT_AUTH');
  const valueFrom = { configMapKeyRef: { name: 'etcd', key: 'ca' } };
  assert.equal(find({ env: [{ name: 'ETCD_TRUSTED_CA_FILE', valueFrom }] }), 'ETCD_TRUSTED_CA_FILE');
});

test('peer certificates, server certificates and disabled settings require none', () => {
  for (const etcd of [
    { args: ['--peer-client-cert-auth', '--peer-trusted-ca-file=/tls/ca.crt', '--cert-file=/tls/tls.crt'] },
    { args: ['--client-cert-auth=false', '--trusted-ca-file='] },
    script("etcd --client-cert-auth='False'"),
    variable('ETCD_PEER_CLIENT_CERT_AUTH', 'true'),
    variable('ETCD_CLIENT_CERT_AUTH', 'false'),
    variable('ETCD_TRUSTED_CA_FILE', ''),
  ])
    assert.equal(find(etcd), null, JSON.stringify(etcd));
});

test('envFrom and a configuration file can hide the requirement', () => {
  const findHidden = (etcd: Omit<Container, 'name'>) => findHiddenSettings([{ name: 'etcd', ...etcd }]);
  assert.equal(findHidden({ envFrom: [{ configMapRef: { name: 'etcd' } }] }), 'envFrom');
  assert.equal(findHidden(script('exec etcd --config-file /etc/etcd.yaml')), '--config-file');
  assert.equal(findHidden(variable('ETCD_CONFIG_FILE', '/etc/etcd.yaml')), 'ETCD_CONFIG_FILE');
  assert.equal(findHidden({ envFrom: [], ...variable('ETCD_CONFIG_FILE', '') }), null);
});
