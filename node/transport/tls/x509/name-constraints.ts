/** Applies a CA's name constraints (RFC 5280, section 4.2.1.10) to subject alternative names. */
import { isIP } from 'node:net';
import { CONSTRUCTED, type Element } from './der.ts';

export type NameConstraints = Readonly<Record<'permittedNames' | 'excludedNames', readonly Element[]>>;

/** Names and constraints are their bytes as Latin-1. */
type NameType = Readonly<Record<'name' | 'constraint', (text: string) => boolean>> & {
  /** Whether a name is within a constraint. Null if that is uncertain, which satisfies no permission and no exclusion. */
  readonly match: (name: string, constraint: string) => boolean | null;
};

/** Limits the time that one connection can block the event loop. */
const MAX_COMPARISONS = 10_000;
const IPV4_MAPPED = `${'\0'.repeat(10)}\xff\xff`;
const MAILBOX = /^(?!\.|.*\.[.@])([\w!#-'*+/=?^`{-~.-]+)@([\w-]+(?:\.[\w-]+)*)$/;
const URI_HOST = /^[a-z][a-z\d+.-]*:\/\/(?:[\w.:-]+@)?([\w*-]+(?:\.[\w*-]+)*|\[[\da-f:]+\]|)(?::\d+)?(?:[/?#]|$)/i;
const URI_WITHOUT_HOST = /^(?:[a-z][a-z\d+.-]*:|(?!.*:))(?!\/\/)/i;

const isAscii = (text: string): boolean => /^\p{ASCII}*$/u.test(text);
const isDomain = (text: string): boolean => !/[^!-~]|\.\.|\.$/.test(text);
const isUri = (text: string) =>
  !/[^!-~]|%(?![\da-f]{2})/i.test(text) && (URI_HOST.test(text) || URI_WITHOUT_HOST.test(text));

/** By the tag of a GeneralName. */
const types: ReadonlyMap<number, NameType> = new Map<number, NameType>([
  [
    0x81,
    {
      name: isAscii,
      constraint: (text) => (text.includes('@') ? MAILBOX.test(text) : isDomain(text)),
      match: matchEmail,
    },
  ],
  [0x82, { name: isAscii, constraint: isDomain, match: matchDomain }],
  [0x86, { name: isUri, constraint: (text) => isDomain(text) && isIP(text) === 0, match: matchUri }],
  [0x87, { name: isAddress, constraint: isNetwork, match: matchAddress }],
]);

/** @param needsKnownType whether at least one of the elements must be of a type that Go reads */
export function isWellFormed(
  elements: readonly Element[],
  kind: 'name' | 'constraint',
  needsKnownType = false,
): boolean {
  if (needsKnownType && !elements.some(({ tag }) => types.has(tag))) return false;
  // DER forbids a string in several parts, but OpenSSL would read it as a name.
  return elements.every((one) => types.get(one.tag)?.[kind](latin1Content(one)) ?? !types.has(one.tag ^ CONSTRUCTED));
}

/** Completes a sentence about the CA. Null if the CA may issue all of the names. */
export function nameConstraintProblem(
  { permittedNames, excludedNames }: NameConstraints,
  names: readonly Element[],
): string | null {
  if (![...permittedNames, ...excludedNames].every(({ tag }) => types.has(tag))) {
    return 'has name constraints other than for DNS names, IP addresses, email addresses and URIs';
  }
  const comparisons = names.length * (permittedNames.length + excludedNames.length);
  if (comparisons === 0) return null;
  if (comparisons > MAX_COMPARISONS) return 'has too many name constraints for the number of names in the chain';
  const isAllowed = (name: Element): boolean => {
    const [match, text] = [types.get(name.tag)?.match, latin1Content(name)];
    // Once a CA has any constraint, Go rejects a name that it could not compare with one.
    if (match?.(text, '') === null) return false;
    const matches = (constraints: readonly Element[]) =>
      constraints.filter(({ tag }) => tag === name.tag).map((constraint) => match!(text, latin1Content(constraint)));
    const permitted = matches(permittedNames);
    return (
      (permitted.length === 0 || permitted.includes(true)) && matches(excludedNames).every((match) => match === false)
    );
  };
  return names.every(isAllowed) ? null : 'has name constraints that forbid a subject alternative name in the chain';
}

function matchDomain(name: string, constraint: string): boolean | null {
  if (!/^(?:\*\.)?[\w-]+(?:\.[\w-]+)*$/.test(name)) return null;
  const [host, domain] = [name.toLowerCase(), constraint.toLowerCase()];
  if (domain === '' || host === domain || host.endsWith(domain.startsWith('.') ? domain : `.${domain}`)) return true;
  // A wildcard covers both the constraint and its siblings.
  return host === domain.replace(/^[^.]+/, '*') ? null : false;
}

function matchEmail(name: string, constraint: string): boolean | null {
  const [, user, host] = MAILBOX.exec(name) ?? [];
  if (host === undefined) return null;
  if (!constraint.includes('@')) return matchDomain(host, constraint);
  return constraint.startsWith(`${user}@`) && name.toLowerCase() === constraint.toLowerCase();
}

function matchUri(name: string, constraint: string): boolean | null {
  const host = URI_HOST.exec(name)?.[1] ?? '';
  return isIP(host) === 0 ? matchDomain(host, constraint) : null;
}

/** Like Go, this rejects an IPv4-mapped IPv6 address, which would evade the constraints on IPv4 addresses. */
function isAddress(text: string): boolean {
  return text.length === 4 || (text.length === 16 && !text.startsWith(IPV4_MAPPED));
}

/** A network is an address followed by its mask, which must be a prefix. */
function isNetwork(text: string): boolean {
  const [address, mask] = [text.slice(0, text.length / 2), text.slice(text.length / 2)];
  return isAddress(address) && mask.length === address.length && /^\xff*[\x80\xc0\xe0\xf0\xf8\xfc\xfe]?\0*$/.test(mask);
}

function matchAddress(address: string, network: string): boolean {
  const differs = (at: number) =>
    (address.charCodeAt(at) ^ network.charCodeAt(at)) & network.charCodeAt(address.length + at);
  return network.length === 2 * address.length && address.split('').every((_, at) => differs(at) === 0);
}

const latin1Content = ({ content }: Element): string => content.toString('latin1');
