/** Loads the configured certificates, for this member's ports and for its calls to other members. */
import { ConfigError } from '../config/parse-config.ts';
import type { Observer } from '../server/observer.ts';
import { TlsFileError } from '../transport/pem-files.ts';
import { ReloadingTls } from '../transport/tls.ts';
import { transportLog } from './transport-log.ts';

type Log = Observer['log'];

type CertificateFiles = { readonly certFile: string; readonly keyFile: string; readonly caFile: string | null };

/**
 * @throws ConfigError if the files are unusable at startup. After that, changed files are loaded only if they are
 * usable.
 */
export function reloadingTls(
  use: 'peer' | 'client',
  { certFile, keyFile, caFile }: CertificateFiles,
  log: Log,
): ReloadingTls {
  try {
    const files = { certPath: certFile, keyPath: keyFile, caPath: caFile, allowedNames: null };
    const tls = new ReloadingTls(files, transportLog(log));
    const expires = new Date(tls.notAfterMs).toISOString();
    if (tls.notAfterMs < Date.now()) {
      log('error', 'certificate_expired', {
        use,
        file: certFile,
        expired: expires,
        message: 'peers and clients will reject this certificate',
      });
    }
    return tls;
  } catch (error) {
    if (!(error instanceof TlsFileError)) throw error;
    throw new ConfigError([`--${use}-tls-${error.file}: ${error.message}`]);
  }
}

/** The certificate and trusted CAs that this member uses to call a client port, its own or another member's. */
export function clientCredentials(clientTls: ReloadingTls): { ca?: string; cert: string; key: string } {
  const { cert, key, ca } = clientTls.material;
  const own = { cert: cert.toString(), key: key.toString() };
  return ca === undefined ? own : { ...own, ca: ca.toString() };
}
