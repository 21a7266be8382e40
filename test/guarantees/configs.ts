/** A member's configuration from the command line of `quorate node` or `quorate etcd`, on free ports of 127.0.0.1. */
import assert from 'node:assert/strict';
import type { Config } from '../../node/config/config.ts';
import { parseInvocation } from '../../node/config/etcd/invocation.ts';
import { thisMachine } from '../../node/config/etcd/machine.ts';
import { translate } from '../../node/config/etcd/translate.ts';
import { parseConfig } from '../../node/config/parse-config.ts';
import { freePorts } from '../harness/free-ports.ts';

/** Flags without their dashes. */
export type Flags = Readonly<Record<string, string>>;

/** @param flags must include `data-dir` */
export async function nodeConfig(flags: Flags): Promise<Config> {
  const port = await freePorts(3);
  const [client, peer, health] = [0, 1, 2].map((offset) => `127.0.0.1:${port + offset}`);
  const listen = { 'listen-client': client, 'listen-peer': peer, 'listen-health': health };
  return parseConfig({ name: 'm1', ...listen, ...flags }, {}, () => '');
}

/** A port uses TLS if the flags have a certificate for it. @param flags must include `data-dir` */
export async function etcdConfig(flags: Flags, env: Flags = {}): Promise<Config> {
  const port = await freePorts(3);
  const urlOf = (certificateFlag: string, offset: number): string =>
    `${certificateFlag in flags ? 'https' : 'http'}://127.0.0.1:${port + offset}`;
  const [client, peer] = [urlOf('cert-file', 0), urlOf('peer-cert-file', 1)];
  const all = {
    name: 'm1',
    'listen-client-urls': client,
    'advertise-client-urls': client,
    'listen-peer-urls': peer,
    'initial-advertise-peer-urls': peer,
    'initial-cluster': `m1=${peer}`,
    'listen-metrics-urls': `http://127.0.0.1:${port + 2}`,
    ...flags,
  };
  const args = Object.entries(all).map(([name, value]) => `--${name}=${value}`);
  const invocation = parseInvocation(args, {}, () => '');
  assert.ok(invocation.kind === 'Run');
  return translate(invocation.flags, env, thisMachine()).config;
}
