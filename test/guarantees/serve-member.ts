/** Opens the client port of a member in memory, wired as in a real process. */
import type { Config } from '../../node/config/config.ts';
import { Drain } from '../../node/http-api/server/drain.ts';
import { createMetrics } from '../../node/metrics/metrics.ts';
import type { LocalMember } from '../../node/server/member.ts';
import type { Scope } from '../../node/server/testing/test-cluster.ts';
import { resolveAddresses } from '../../node/startup/addresses.ts';
import { authTokens } from '../../node/startup/auth-tokens.ts';
import { type ClientPort, startClientPort } from '../../node/startup/client-port.ts';
import { startModeOf } from '../../node/startup/start-mode.ts';
import { loadTls } from '../../node/startup/tls-files.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { etcdConfig, type Flags, nodeConfig } from './configs.ts';

export type ServedMember = { readonly url: string; readonly port: ClientPort; readonly drain: Drain };

export async function serveAsNode(t: Scope, member: LocalMember, flags: Flags = {}): Promise<ServedMember> {
  const defaults = { 'data-dir': createTestDirectory(t), 'request-timeout': '60s' };
  return serve(t, member, await nodeConfig({ ...defaults, ...flags }));
}

export async function serveAsEtcd(
  t: Scope,
  member: LocalMember,
  flags: Flags = {},
  timeout = '60s',
): Promise<ServedMember> {
  const config = await etcdConfig(
    { 'data-dir': createTestDirectory(t), ...flags },
    { QUORATE_REQUEST_TIMEOUT: timeout },
  );
  return serve(t, member, config);
}

async function serve(t: Scope, member: LocalMember, config: Config): Promise<ServedMember> {
  const log = (): void => {};
  const drain = new Drain();
  const port = await startClientPort({
    config,
    mode: startModeOf(config),
    addresses: resolveAddresses(config, { hostname: 'localhost', interfaces: {} }),
    member,
    tokens: authTokens(config.authToken),
    log,
    metrics: createMetrics(),
    drain,
    health: null,
    started: undefined,
    ...(await loadTls(config, log)()),
  });
  t.after(() => port.server.close(0));
  return { url: config.advertiseClientUrl, port, drain };
}
