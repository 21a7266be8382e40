/** Loads the configured certificates, for this member's ports and for its calls to other members. */
import { existsSync } from 'node:fs';
import type { NetworkConfig, TlsSettings } from '../config/listeners.ts';
import { ConfigError } from '../process/configuration.ts';
import type { Log } from '../runtime/log.ts';
import { reasonOf } from '../text/file-error-reason.ts';
import { TlsFileError } from '../transport/pem-files.ts';
import { RevocationList } from '../transport/revocation-list.ts';
import { ReloadingTls } from '../transport/tls.ts';
import type { TlsPolicy } from '../transport/tls-policy.ts';

type Use = 'peer' | 'client';

export type MemberTls = { readonly peerTls: ReloadingTls | null; readonly clientTls: ReloadingTls | null };

/**
 * Loads the user's certificates immediately, and returns a function that loads or creates the self-signed ones. That
 * function may write to the data directory, so call it only while holding the directory's lock.
 *
 * @throws ConfigError if the files are unusable at startup. After that, changed files are loaded only if they are
 * usable.
 */
export function loadTls(config: NetworkConfig, log: Log): () => Promise<MemberTls> {
  const peer = loadOne('peer', config.peerTls, log);
  const client = loadOne('client', config.clientTls, log);
  return async () => ({ peerTls: await peer(), clientTls: await client() });
}

function loadOne(use: Use, settings: TlsSettings | null, log: Log): () => Promise<ReloadingTls | null> {
  if (settings?.selfSigned === undefined) {
    const tls = settings && usableTls(use, settings, log);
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
    return usableTls(use, settings, log);
  };
}

function usableTls(use: Use, settings: TlsSettings, log: Log): ReloadingTls | null {
  try {
    return reloadingTls(use, settings, log);
  } catch (error) {
    if (!(error instanceof ConfigError && settings.isOptional)) throw error;
    log('warn', 'peer_certificate_invalid', { why: `This member cannot call peers that use TLS. ${error.message}` });
    return null;
  }
}

function reloadingTls(use: Use, settings: TlsSettings, log: Log): ReloadingTls {
  const { certFile, caFile, outgoing, flags } = settings;
  const open = (pair: Pick<TlsSettings, 'certFile' | 'keyFile'>, policy: TlsPolicy | null, other?: ReloadingTls) =>
    new ReloadingTls(
      { certPath: pair.certFile, keyPath: pair.keyFile, caPath: caFile, allowedNames: null },
      log,
      policy,
      other,
    );
  const ownFlags = flags ?? { cert: `--${use}-tls-cert`, key: `--${use}-tls-key`, ca: `--${use}-tls-ca` };
  const policy = naming(ownFlags, () => policyOf(settings));
  const outgoingFlags = { ...flags, cert: flags?.outgoingCert, key: flags?.outgoingKey };
  const outgoingTls = outgoing && naming(outgoingFlags, () => open(outgoing, policy));
  const tls = naming(ownFlags, () => open(settings, policy, outgoingTls));
  if (tls.notAfterMs < Date.now()) {
    log(settings.isOptional ? 'warn' : 'error', 'certificate_expired', {
      use,
      file: certFile,
      expired: new Date(tls.notAfterMs).toISOString(),
      message: 'peers and clients will reject this certificate',
    });
  }
  // etcd starts with such a certificate too: a single member never uses it, and peers can have other CAs.
  for (const usage of use === 'peer' ? (['serverAuth', 'clientAuth'] as const) : []) {
    const problem = tls.ownProblem(usage);
    if (problem === null) continue;
    const file = usage === 'clientAuth' ? (outgoing?.certFile ?? certFile) : certFile;
    log('warn', 'peer_certificate_invalid', { file, why: `Peers with the same settings will reject it: ${problem}.` });
    break;
  }
  return tls;
}

/** Null if the settings have none of etcd's options, as with `quorate node`. */
function policyOf(settings: TlsSettings): TlsPolicy | null {
  const { requireClientCert, selfSigned, verifyCallerAddress, protocol, allowed, crlFile } = settings;
  if ([selfSigned, verifyCallerAddress, protocol, allowed, crlFile].every((option) => option === undefined))
    return null;
  return {
    requireClientCert,
    verifyServer: selfSigned === undefined,
    verifyCallerAddress: verifyCallerAddress ?? false,
    protocol: protocol ?? {},
    allowed: allowed ?? null,
    revoked: crlFile === undefined ? null : new RevocationList(crlFile),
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

/** The certificate and trusted CAs that this member uses to call a client port, its own or another member's. */
export function clientCredentials(clientTls: ReloadingTls): { ca?: string; cert: string; key: string } {
  const { cert, key, ca } = clientTls.material;
  const own = { cert: cert.toString(), key: key.toString() };
  return ca === undefined ? own : { ...own, ca: ca.toString() };
}
