/** Parses and formats host:port addresses. */
export type HostPort = { readonly host: string; readonly port: number };

/**
 * Splits host:port. An IPv6 host must be in brackets: "[::1]:2380". On failure, the error names the address.
 *
 * @param lowestPort 0 for a listen address, where port 0 selects a free port
 */
export function parseAddress(address: string, lowestPort = 1): HostPort {
  const match = /^(?:\[([0-9a-fA-F:.%\w]+)\]|([^:[\]/\s]+)):(\d{1,5})$/.exec(address);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || !(port >= lowestPort && port < 65536)) {
    throw new Error(`"${address}" is not an address: use HOST:PORT, with an IPv6 host in brackets`);
  }
  return { host, port };
}

export function formatAddress(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Compares host:port addresses, whose IPv6 hosts may be spelled differently. */
export function isSameAddress(a: string, b: string): boolean {
  // The URL parser writes each IPv6 address in one way. It rejects an address with a zone.
  const normalize = (address: string): string => URL.parse(`tcp://${address}`)?.href ?? address;
  return normalize(a) === normalize(b);
}

/** Advice for a member that advertises a different address than the one in the cluster's membership. */
export function addressRemedy(etcdId: string, address: string): string {
  const command = `etcdctl member update ${etcdId} --peer-urls=http://${address}`;
  return `restart the member with its listed address, or list the address that it uses: ${command}`;
}
