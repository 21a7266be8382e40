/** Checks the names in a certificate by etcd's rules. Each check returns the reason for a rejection, or null. */
import type { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { LastResponses } from '../../../platform/runtime/last-responses.ts';
import { reverseNames } from './reverse-names.ts';

export type AllowedNames = { readonly by: 'CommonName' | 'Hostname'; readonly names: readonly string[] };

/** With slow DNS, every caller would otherwise give up its handshake before the lookups end. */
const dnsMatches = new LastResponses<boolean>(systemClock);

export function allowedNamesProblem(certificate: X509Certificate, { by, names }: AllowedNames): string | null {
  if (by === 'Hostname') {
    if (names.some((name) => isValidFor(certificate, name))) return null;
    return `the certificate is for ${described(certificate)}, but the allowed hosts are ${names.join(', ')}`;
  }
  // Go takes the last of several common names.
  const commonName = [certificate.toLegacyObject().subject?.CN ?? []].flat().at(-1) ?? '';
  if (names.includes(commonName)) return null;
  return `the certificate's common name is '${commonName}', but the allowed names are ${names.join(', ')}`;
}

/** Checks a server's certificate. Unlike Node's own check, this never falls back to the common name. */
export function dialedHostProblem(certificate: X509Certificate, host: string): string | null {
  return isValidFor(certificate, host) ? null : `the certificate is for ${described(certificate)}, not for ${host}`;
}

/**
 * Checks that a caller connects from an address that its certificate names, directly or through DNS. A certificate
 * without any address or DNS name passes.
 */
export async function callerAddressProblem(certificate: X509Certificate, remote: string): Promise<string | null> {
  const address = remote.replace(/^::ffff:(?=\d+\.)|%.*$/, '');
  const dnsNames = alternativeNames(certificate, 'DNS');
  if (dnsNames.length === 0 && alternativeNames(certificate, 'IP Address').length === 0) return null;
  if (isValidFor(certificate, address)) return null;
  let names = described(certificate);
  try {
    if (await dnsMatches.get(JSON.stringify([address, dnsNames]), () => matchesByDns(dnsNames, address))) return null;
  } catch (error) {
    names += ` (a DNS lookup failed: ${(error as Error).message})`;
  }
  return `the certificate is for ${names}, but the connection comes from ${address}`;
}

/** Rejects if nothing matches and a lookup failed, because an outage says nothing about the names. */
async function matchesByDns(dnsNames: readonly string[], address: string): Promise<boolean> {
  const failures: Error[] = [];
  const noteFailure = (error: NodeJS.ErrnoException): never[] => {
    if (error.code !== 'ENOTFOUND') failures.push(error);
    return [];
  };
  // One lookup at a time, because lookups share the thread pool with disk writes.
  for (const name of dnsNames.filter((one) => !one.startsWith('*.'))) {
    const found = await lookup(name, { all: true }).catch(noteFailure);
    if (found.some((one) => one.address === address)) return true;
  }
  for await (const hostname of dnsNames.length === 0 ? [] : reverseNames(address, noteFailure)) {
    if (dnsNames.some((name) => (name.startsWith('*.') ? hostname.endsWith(name.slice(1)) : name === hostname)))
      return true;
  }
  if (failures[0] !== undefined) throw failures[0];
  return false;
}

/** Whether a subject alternative name matches the host. A wildcard matches one label. */
function isValidFor(certificate: X509Certificate, host: string): boolean {
  const bare = host.replace(/^\[(.*)\]$/, '$1');
  if (isIP(bare) !== 0) return certificate.checkIP(bare) !== undefined;
  const wanted = host.toLowerCase().replace(/\.$/, '');
  const matching = [wanted, wanted.replace(/^[^.]+\./, '*.')];
  return alternativeNames(certificate, 'DNS').some((name) => matching.includes(name.toLowerCase()));
}

/** Node escapes commas within a name, so splitting is safe. */
function alternativeNames({ subjectAltName = '' }: X509Certificate, kind: 'DNS' | 'IP Address'): string[] {
  return subjectAltName.split(', ').flatMap((one) => (one.startsWith(`${kind}:`) ? [one.slice(kind.length + 1)] : []));
}

function described(certificate: X509Certificate): string {
  return (
    [...alternativeNames(certificate, 'DNS'), ...alternativeNames(certificate, 'IP Address')].join(', ') || 'no host'
  );
}
