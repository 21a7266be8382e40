import type { MemberId } from '../raft/types.ts';

/** The two parts of an address, host:port. */
export type HostPort = { readonly host: string; readonly port: number };

/** Splits host:port; an IPv6 host stands in brackets: "[::1]:2380". Throws an error that names the address. */
export function parseAddress(address: string): HostPort {
  const match = /^(?:\[([0-9a-fA-F:.%\w]+)\]|([^:[\]/\s]+)):(\d{1,5})$/.exec(address);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || !(port > 0 && port < 65536)) {
    throw new Error(`"${address}" is not an address: use HOST:PORT, with an IPv6 host in brackets`);
  }
  return { host, port };
}

export function formatAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Tells what to do when a member gives another address than the one the cluster lists. */
export function addressRemedy(id: MemberId, address: string): string {
  const command = `etcdctl member update ${id.toString(16)} --peer-urls=http://${address}`;
  return `restore the member's registered address, or register the new one: ${command}`;
}
