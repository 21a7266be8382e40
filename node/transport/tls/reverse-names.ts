/** Finds all host names of an address. The system's resolver returns only the first. */
import { lookupService, Resolver } from 'node:dns/promises';
import { readFile } from 'node:fs/promises';

const DNS_TIMEOUT_MS = 2000;

/**
 * Each source is consulted only if the caller keeps iterating. An unavailable source has no names.
 * @param onFailure receives the error of the system's resolver, which is the last source
 */
export async function* reverseNames(address: string, onFailure: (error: Error) => never[]): AsyncGenerator<string> {
  const listed = namesInHostsFile(await readFile('/etc/hosts', 'utf8').catch(() => ''), address);
  // As in Go, the hosts file overrides DNS.
  if (listed.length > 0) yield* listed;
  else yield* await new Resolver({ timeout: DNS_TIMEOUT_MS, tries: 1 }).reverse(address).catch(() => []);
  // The system can have further sources, such as LDAP.
  yield* await lookupService(address, 0).then(({ hostname }) => [hostname], onFailure);
}

export function namesInHostsFile(text: string, address: string): string[] {
  return text.split('\n').flatMap((line) => {
    const [listed, ...names] = line.replace(/#.*/, '').trim().split(/\s+/);
    return listed === address ? names.map((name) => name.replace(/\.$/, '')) : [];
  });
}
