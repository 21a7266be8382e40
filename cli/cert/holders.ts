/** The members and users that certificates are issued to, and how the command line names them. */
import { isIP } from 'node:net';
import { UserError } from '../../platform/text/user-error.ts';

export type Member = {
  readonly kind: 'member';
  readonly name: string;
  /** The addresses in its certificates. The member advertises the first one. */
  readonly hosts: readonly [string, ...string[]];
  /** The client port. The peer port and the health port are the next two. */
  readonly port: number;
};

export type User = { readonly kind: 'user' | 'admin'; readonly name: string };

export type Holder = Member | User;

/** A name is a directory, a common name of at most 64 characters (RFC 5280), and a word in a shell command. */
export const NAME = /^\w[\w.@-]{0,63}$/;

const DEFAULT_PORT = 2379;
const HIGHEST_PORT = 65_535 - 2;

export function parseUser(name: string, kind: User['kind']): User {
  if (name === 'root' && kind === 'user')
    throw new UserError('the user root can read and write all keys: choose another name, or pass --admin', 2);
  if (NAME.test(name)) return { kind, name };
  throw new UserError(`'${name}' is not a valid name: use up to 64 letters, digits, "_", ".", "@" and "-"`, 2);
}

/** @param words lists of `NAME=HOST[:PORT]`, separated by commas. A repeated name adds a host to that member. */
export function parseMembers(words: readonly string[]): Member[] {
  const members = new Map<string, Member>();
  for (const item of words.flatMap((word) => word.split(/[,\s]+/)).filter(Boolean)) {
    const { name, host, port } = parseItem(item);
    const known = members.get(name.toLowerCase());
    if (known === undefined) {
      members.set(name.toLowerCase(), { kind: 'member', name, hosts: [host], port: port ?? DEFAULT_PORT });
      continue;
    }
    if (known.name !== name)
      throw new UserError(`the names ${known.name} and ${name} differ only in case: rename one`, 2);
    if (port !== null && port !== known.port)
      throw new UserError(
        `${name} has the ports ${known.port} and ${port}: give a port only with its first address`,
        2,
      );
    if (!known.hosts.includes(host)) members.set(name.toLowerCase(), { ...known, hosts: [...known.hosts, host] });
  }
  const all = [...members.values()];
  if (all.length === 0) throw new UserError('list the members as NAME=ADDRESS, such as m1=10.0.0.1', 2);
  for (const [index, one] of all.entries()) {
    const other = all
      .slice(0, index)
      .find(({ hosts, port }) => hosts[0] === one.hosts[0] && Math.abs(port - one.port) < 3);
    if (other !== undefined)
      throw new UserError(
        `${other.name} and ${one.name} would use the same ports of ${one.hosts[0]}: give each its own address, or client ports that are at least 3 apart`,
        2,
      );
  }
  return all;
}

function parseItem(item: string): { name: string; host: string; port: number | null } {
  const invalid = (why: string): UserError => new UserError(`invalid member '${item}': ${why}`, 2);
  const [, name, address] = /^([^=]*)=(.*)$/.exec(item) ?? [];
  if (name === undefined || address === undefined) throw invalid('write NAME=ADDRESS, such as m1=10.0.0.1');
  if (!NAME.test(name) || name.includes('@')) throw invalid('a name has up to 64 letters, digits, "_", "." and "-"');
  if (name === 'root') throw invalid('its certificate would identify the user root; choose another name');
  const [, inBrackets, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(address) ?? [];
  const host = normalizeHost(inBrackets ?? plain ?? address);
  if (host === null) throw invalid('the address must be an IP address or a host name, with an optional :PORT');
  if (host === '0.0.0.0' || host === '::') throw invalid('use the address at which other machines reach the member');
  if (port !== undefined && (Number(port) < 1 || Number(port) > HIGHEST_PORT))
    throw invalid(`the port must be from 1 to ${HIGHEST_PORT}`);
  return { name, host, port: port === undefined ? null : Number(port) };
}

/** Returns the host as a URL has it, but without brackets. A mistyped IPv4 address is not a host name. */
function normalizeHost(host: string): string | null {
  if (isIP(host) === 4) return host;
  if (isIP(host) === 6) return URL.parse(`https://[${host}]`)?.hostname.slice(1, -1) ?? null;
  const name = host.toLowerCase();
  const isName = /^\w[\w-]{0,62}(?:\.\w[\w-]{0,62})*$/.test(name) && URL.parse(`https://${name}`)?.hostname === name;
  return isName ? name : null;
}

/** Such names resolve, and other TLS libraries accept them, so they are allowed. */
export function hostWarnings(members: readonly Member[]): string[] {
  const hosts = new Set(members.flatMap(({ hosts }) => hosts.filter((host) => host.includes('_'))));
  return [...hosts].map(
    (host) =>
      `Java clients cannot connect to ${host} over TLS, because it has an underscore: give them another name or an IP address`,
  );
}

/** The host as it is written before a colon. */
export function bracketed(host: string): string {
  return isIP(host) === 6 ? `[${host}]` : host;
}

export function clientUrlOf({ hosts, port }: Member): string {
  return `https://${bracketed(hosts[0])}:${port}`;
}
