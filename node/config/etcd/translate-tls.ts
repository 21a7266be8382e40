/** Translates etcd's TLS flags. Those for peers have the same names as those for clients, with the prefix `peer-`. */
import { join } from 'node:path';
import type { TlsSettings, TlsVersion } from '../listeners.ts';
import type { FlagName } from './flag-table.ts';
import type { Flags } from './given-flags.ts';

const sides = {
  client: {
    cert: 'cert-file',
    key: 'key-file',
    ca: 'trusted-ca-file',
    outgoingCert: 'client-cert-file',
    outgoingKey: 'client-key-file',
    crl: 'client-crl-file',
    auth: 'client-cert-auth',
    auto: 'auto-tls',
    hostnames: 'client-cert-allowed-hostname',
  },
  peer: {
    cert: 'peer-cert-file',
    key: 'peer-key-file',
    ca: 'peer-trusted-ca-file',
    outgoingCert: 'peer-client-cert-file',
    outgoingKey: 'peer-client-key-file',
    crl: 'peer-crl-file',
    auth: 'peer-client-cert-auth',
    auto: 'peer-auto-tls',
    hostnames: 'peer-cert-allowed-hostname',
  },
} as const;

type Side = keyof typeof sides;

/**
 * @param urlsFlag the flag that has a URL with TLS, for the error message
 * @param hosts the hosts that a generated certificate names
 * @throws UserError if the flags provide no certificate, or conflict
 */
export function translateTls(
  flags: Flags,
  side: Side,
  { urlsFlag, hosts, dataDir }: { urlsFlag: FlagName; hosts: readonly string[]; dataDir: string },
): TlsSettings {
  const { values } = flags;
  const names = sides[side];
  const own = keyPair(flags, names.cert, names.key);
  if (own === null && !values[names.auto]) {
    throw flags.invalid(urlsFlag, `uses TLS, which requires --${names.cert} and --${names.key}, or --${names.auto}`);
  }
  const outgoing = keyPair(flags, names.outgoingCert, names.outgoingKey);
  const allowed = allowedNames(flags, side);
  const generated = join(dataDir, 'fixtures', side);
  return {
    ...(own ?? {
      certFile: join(generated, 'cert.pem'),
      keyFile: join(generated, 'key.pem'),
      selfSigned: { hosts, validityYears: validityYears(flags) },
    }),
    caFile: values[names.ca] || null,
    // As in etcd, setting a CA is enough to require client certificates. With auto-TLS, they are never required.
    requireClientCert: own !== null && (values[names.auth] || values[names.ca] !== ''),
    flags: {
      cert: flags.where(names.cert),
      key: flags.where(names.key),
      ca: flags.where(names.ca),
      outgoingCert: flags.where(names.outgoingCert),
      outgoingKey: flags.where(names.outgoingKey),
      crl: flags.where(names.crl),
    },
    ...(outgoing === null ? {} : { outgoing }),
    ...(values[names.crl] === '' ? {} : { crlFile: values[names.crl] }),
    ...(allowed === null ? {} : { allowed }),
    verifyCallerAddress: side === 'peer' && !values['peer-skip-client-san-verification'],
    protocol: tlsProtocol(flags),
  };
}

/** The flags that restrict who may connect, and that are set. */
export function restrictionsOf({ values }: Flags, side: Side): FlagName[] {
  const { auth, ca, crl, hostnames } = sides[side];
  const names = [auth, ca, crl, hostnames, ...(side === 'peer' ? (['peer-cert-allowed-cn'] as const) : [])];
  return names.filter((name) => {
    const value = values[name];
    return typeof value === 'boolean' ? value : value.length > 0;
  });
}

type FileFlag = (typeof sides)[Side]['cert' | 'key' | 'outgoingCert' | 'outgoingKey'];

function keyPair(flags: Flags, cert: FileFlag, key: FileFlag): { certFile: string; keyFile: string } | null {
  const [certFile, keyFile] = [flags.values[cert], flags.values[key]];
  if (certFile === '' && keyFile === '') return null;
  if (certFile === '') throw flags.invalid(key, `requires --${cert}`);
  if (keyFile === '') throw flags.invalid(cert, `requires --${key}`);
  return { certFile, keyFile };
}

function allowedNames(flags: Flags, side: Side): NonNullable<TlsSettings['allowed']> | null {
  const hostnames = flags.values[sides[side].hostnames];
  const commonNames = side === 'peer' ? flags.values['peer-cert-allowed-cn'] : [];
  if (commonNames.length === 0) return hostnames.length === 0 ? null : { by: 'Hostname', names: hostnames };
  if (hostnames.length === 0) return { by: 'CommonName', names: commonNames };
  throw flags.invalid('peer-cert-allowed-cn', `cannot be combined with ${flags.where(sides.peer.hostnames)}`);
}

function validityYears(flags: Flags): number {
  const years = flags.values['self-signed-cert-validity'];
  if (years < 1 || years > 1000) throw flags.invalid('self-signed-cert-validity', 'must be from 1 to 1000 years');
  return years;
}

/** @throws UserError if a version or a cipher suite is unknown, or if they leave no way to connect */
export function tlsProtocol(flags: Flags): NonNullable<TlsSettings['protocol']> {
  const minVersion = tlsVersion(flags, 'tls-min-version') ?? 'TLSv1.2';
  const maxVersion = tlsVersion(flags, 'tls-max-version') ?? 'TLSv1.3';
  if (minVersion > maxVersion) {
    throw flags.invalid('tls-min-version', `must not be above ${flags.where('tls-max-version')}`);
  }
  const suites = flags.values['cipher-suites'];
  if (suites.length === 0) return { minVersion, maxVersion };
  const unknown = suites.find((suite) => !isCipherSuite(suite));
  if (unknown !== undefined) throw flags.invalid('cipher-suites', `has the unknown cipher suite ${unknown}`);
  if (minVersion === 'TLSv1.3') throw flags.invalid('cipher-suites', 'cannot be set if only TLS 1.3 is enabled');
  const ciphers = opensslCiphers(suites);
  if (ciphers.length > 0) return { minVersion, maxVersion, ciphers: ciphers.join(':') };
  if (maxVersion === 'TLSv1.3') return { minVersion: 'TLSv1.3', maxVersion };
  throw flags.invalid('cipher-suites', 'has no cipher suite that Quorate supports for TLS 1.2');
}

function tlsVersion(flags: Flags, name: 'tls-min-version' | 'tls-max-version'): TlsVersion | null {
  const version = flags.values[name];
  if (version === '') return null;
  if (version === 'TLS1.2') return 'TLSv1.2';
  if (version === 'TLS1.3') return 'TLSv1.3';
  throw flags.invalid(name, 'must be TLS1.2 or TLS1.3');
}

/** The IANA names for TLS 1.2 that etcd accepts in `--cipher-suites`, and their OpenSSL names. */
const OPENSSL_NAMES: ReadonlyMap<string, string> = new Map([
  ...(['RSA', 'ECDHE_RSA', 'ECDHE_ECDSA'] as const).flatMap((exchange): [string, string][] => {
    const prefix = exchange === 'RSA' ? '' : `${exchange.replace('_', '-')}-`;
    return [
      [`TLS_${exchange}_WITH_AES_128_CBC_SHA`, `${prefix}AES128-SHA`],
      [`TLS_${exchange}_WITH_AES_256_CBC_SHA`, `${prefix}AES256-SHA`],
      [`TLS_${exchange}_WITH_AES_128_CBC_SHA256`, `${prefix}AES128-SHA256`],
      [`TLS_${exchange}_WITH_AES_128_GCM_SHA256`, `${prefix}AES128-GCM-SHA256`],
      [`TLS_${exchange}_WITH_AES_256_GCM_SHA384`, `${prefix}AES256-GCM-SHA384`],
    ];
  }),
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
]);

/** Valid names that enable nothing: the suites of TLS 1.3 are always on, and Node.js has neither RC4 nor 3DES. */
const WITHOUT_EFFECT: ReadonlySet<string> = new Set([
  'TLS_AES_128_GCM_SHA256',
  'TLS_AES_256_GCM_SHA384',
  'TLS_CHACHA20_POLY1305_SHA256',
  'TLS_RSA_WITH_RC4_128_SHA',
  'TLS_ECDHE_RSA_WITH_RC4_128_SHA',
  'TLS_ECDHE_ECDSA_WITH_RC4_128_SHA',
  'TLS_RSA_WITH_3DES_EDE_CBC_SHA',
  'TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA',
]);

function isCipherSuite(name: string): boolean {
  return OPENSSL_NAMES.has(name) || WITHOUT_EFFECT.has(name);
}

/** The OpenSSL names of the suites that TLS 1.2 can use. */
function opensslCiphers(names: readonly string[]): string[] {
  return names.flatMap((name) => OPENSSL_NAMES.get(name) ?? []);
}
