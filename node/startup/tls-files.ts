/** Loads the configured certificates, for this member's ports and for its calls to other members. */
import { existsSync } from 'node:fs';
import { ConfigError } from '../../platform/process/configuration.ts';
import { systemClock, type Timer } from '../../platform/runtime/clock.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import type { NetworkConfig, TlsSettings } from '../config/listeners.ts';
import { TlsFileError } from '../transport/tls/pem-files.ts';
import type { Expectations } from '../transport/tls/renewal-checks.ts';
import { RevocationList } from '../transport/tls/revocation-list.ts';
import { ReloadingTls, type TlsRules } from '../transport/tls/tls.ts';
import type { TlsPolicy } from '../transport/tls/tls-policy.ts';
import type { Addresses } from './addresses.ts';

const POLL_INTERVAL_MS = 5000;

type Use = 'peer' | 'client';

export type MemberTls = { readonly peerTls: ReloadingTls | null; readonly clientTls: ReloadingTls | null };

/**
 * Loads the user's certificates immediately, and returns a function that loads or creates the self-signed ones. That
 * function may write to the data directory, so call it only while holding the directory's lock.
 *
 * @param advertised the addresses that a renewed certificate must still name
 * @throws ConfigError if the files are unusable at startup. After that, changed files are loaded only if they are
 * usable.
 */
export function loadTls(
  config: NetworkConfig,
  log: Log,
  advertised?: Pick<Addresses, 'advertisePeer' | 'advertiseClientUrl'>,
): () => Promise<MemberTls> {
  const hostOf = (url: string | undefined) => URL.parse(url ?? '')?.hostname ?? null;
  const peer = loadOne('peer', config.peerTls, hostOf(advertised && `https://${advertised.advertisePeer}`), log);
  const client = loadOne('client', config.clientTls, hostOf(advertised?.advertiseClientUrl), log);
  return async () => ({ peerTls: await peer(), clientTls: await client() });
}

/** Loads renewed certificates and revocation lists, also while no new connection arrives. */
export function pollTlsFiles({ peerTls, clientTls }: MemberTls): Timer {
  const poll = (): void => {
    for (const tls of [peerTls, clientTls]) void tls?.poll();
    timer = systemClock.after(POLL_INTERVAL_MS, poll);
  };
  let timer = systemClock.after(POLL_INTERVAL_MS, poll);
  return { cancel: () => timer.cancel() };
}

function loadOne(
  use: Use,
  settings: TlsSettings | null,
  host: string | null,
  log: Log,
): () => Promise<ReloadingTls | null> {
  if (settings?.selfSigned === undefined) {
    const tls = settings && usableTls(use, settings, host, log);
    return async () => tls;
  }
  const { certFile, keyFile, selfSigned } = settings;
  return async () => {
    if (!existsSync(certFile) || !existsSync(keyFile)) {
      const { createSelfSigned } = await import('./self-signed.ts');
      await createSelfSigned(settings, selfSigned).catch((error: unknown) => {
        throw new ConfigError([`cannot create the self-signed certificate ${certFile}: ${reasonOf(error)}`]);
      });
      log('info', 'certificate_created', { use, file: certFile });
    }
    return usableTls(use, settings, host, log);
  };
}

function usableTls(use: Use, settings: TlsSettings, host: string | null, log: Log): ReloadingTls | null {
  try {
    return reloadingTls(use, settings, host, log);
  } catch (error) {
    if (!(error instanceof ConfigError && settings.isOptional)) throw error;
    log('warn', 'peer_certificate_invalid', { why: `This member cannot call peers that use TLS. ${error.message}` });
    return null;
  }
}

function reloadingTls(use: Use, settings: TlsSettings, host: string | null, log: Log): ReloadingTls {
  const { certFile, caFile, crlFile, outgoing, flags } = settings;
  const prefix = `--${use}-tls`;
  const ownFlags = flags ?? { cert: `${prefix}-cert`, key: `${prefix}-key`, ca: `${prefix}-ca`, crl: `${prefix}-crl` };
  const policy = policyOf(settings);
  const matching = policy === null ? 'IssuerAndSerial' : 'Serial';
  const shared = {
    policy,
    revoked: crlFile === undefined ? null : naming(ownFlags, () => new RevocationList(crlFile, matching, log)),
    onReloaded: () => warnIfRejected(use, settings, tls, log),
  };
  const open = (pair: Pick<TlsSettings, 'certFile' | 'keyFile'>, rules: TlsRules) =>
    new ReloadingTls({ certPath: pair.certFile, keyPath: pair.keyFile, caPath: caFile, allowedNames: null }, log, {
      ...shared,
      ...rules,
    });
  const expected = expectationsOf(use, settings, host);
  const outgoingFlags = { ...flags, cert: flags?.outgoingCert, key: flags?.outgoingKey };
  const outgoingTls = outgoing && naming(outgoingFlags, () => open(outgoing, { expected: expected.outgoing }));
  const tls: ReloadingTls = naming(ownFlags, () => open(settings, { expected: expected.own, outgoing: outgoingTls }));
  if (tls.notAfterMs < Date.now()) {
    log(settings.isOptional ? 'warn' : 'error', 'certificate_expired', {
      use,
      file: certFile,
      expired: new Date(tls.notAfterMs).toISOString(),
      message: 'peers and clients will reject this certificate',
    });
  }
  warnIfRejected(use, settings, tls, log);
  return tls;
}

/** Only a warning, as in etcd: a single member never uses its peer certificate, and peers can have other CAs. */
function warnIfRejected(use: Use, { certFile, outgoing }: TlsSettings, tls: ReloadingTls, log: Log): void {
  for (const usage of use === 'peer' ? (['serverAuth', 'clientAuth'] as const) : []) {
    const problem = tls.ownProblem(usage);
    if (problem === null) continue;
    const file = usage === 'clientAuth' ? (outgoing?.certFile ?? certFile) : certFile;
    log('warn', 'peer_certificate_invalid', { file, why: `Peers with the same settings will reject it: ${problem}.` });
    return;
  }
}

/** What peers with the same settings, or clients, demand of this member's certificates. */
function expectationsOf(
  use: Use,
  settings: TlsSettings,
  host: string | null,
): Record<'own' | 'outgoing', Expectations> {
  const { caFile, requireClientCert, outgoing, selfSigned, allowed = null } = settings;
  const isPeer = use === 'peer';
  // Without a CA file, peers verify against the system's CAs, but nothing is known about the CAs of clients.
  const common = { sharesCas: isPeer || caFile !== null, allowed: isPeer ? allowed : null };
  const asCaller = requireClientCert ? (['clientAuth'] as const) : [];
  const asServer = selfSigned === undefined ? (['serverAuth'] as const) : [];
  return {
    own: {
      ...common,
      usages: isPeer && outgoing === undefined ? [...asServer, ...asCaller] : asServer,
      host: selfSigned === undefined ? host : null,
    },
    outgoing: { ...common, usages: asCaller, host: null },
  };
}

/** Null if the settings have none of etcd's options, as with `quorate node`. */
function policyOf(settings: TlsSettings): TlsPolicy | null {
  const { requireClientCert, selfSigned, verifyCallerAddress, protocol, allowed } = settings;
  if ([selfSigned, verifyCallerAddress, protocol, allowed].every((option) => option === undefined)) return null;
  return {
    requireClientCert,
    verifyServer: selfSigned === undefined,
    verifyCallerAddress: verifyCallerAddress ?? false,
    protocol: protocol ?? {},
    allowed: allowed ?? null,
  };
}

/** Reports an unusable file under the flag that names it. */
function naming<T>(flags: { readonly [File in TlsFileError['file']]?: string | undefined }, load: () => T): T {
  try {
    return load();
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw new ConfigError([`${flags[error.file] ?? error.file}: ${error.message}`]);
  }
}

/** The TLS options with which this member calls a client port, its own or another member's. */
export function clientCredentials(clientTls: ReloadingTls): { ca?: string; cert: string; key: string } {
  const { cert, key, ca } = clientTls.material;
  const own = { cert: cert.toString(), key: key.toString(), ...clientTls.revocationCheck };
  return ca === undefined ? own : { ...own, ca: ca.toString() };
}
