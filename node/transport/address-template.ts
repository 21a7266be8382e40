/** Expands address templates with local values: "{{interface eth0}}:2380", "{{private}}:2380", "{{hostname}}:2380". */
import { BlockList } from 'node:net';
import type { NetworkInterfaceInfo } from 'node:os';

export type Machine = {
  readonly hostname: string;
  /** The result of `os.networkInterfaces()`. */
  readonly interfaces: Readonly<Record<string, readonly NetworkInterfaceInfo[] | undefined>>;
};

/** Private networks (RFC 1918 and 4193), and the shared address space of carriers and clouds (RFC 6598). */
const PRIVATE = new BlockList();
PRIVATE.addSubnet('10.0.0.0', 8);
PRIVATE.addSubnet('172.16.0.0', 12);
PRIVATE.addSubnet('192.168.0.0', 16);
PRIVATE.addSubnet('100.64.0.0', 10);
PRIVATE.addSubnet('fc00::', 7, 'ipv6');

/** Expands the address's template. On failure, the error names the template and the available interfaces. */
export function expandAddress(address: string, machine: Machine): string {
  return address.replace(/\{\{(.*?)\}\}/g, (template, inner: string) => {
    const [name, ...parameters] = inner.trim().split(/\s+/);
    if (name === 'hostname' && parameters.length === 0) return machine.hostname;
    if (name === 'private' && parameters.length === 0) return privateAddress(template, machine);
    if (name === 'interface' && parameters.length === 1) return interfaceAddress(template, parameters[0]!, machine);
    throw new Error(`${template} is not an address template: use {{interface NAME}}, {{private}} or {{hostname}}`);
  });
}

function interfaceAddress(template: string, name: string, machine: Machine): string {
  const found = machine.interfaces[name]?.filter(isReachable) ?? [];
  const chosen = found.find(({ family }) => family === 'IPv4') ?? found[0];
  if (chosen !== undefined) return inAddress(chosen);
  throw new Error(`${template} matches no address of this machine, which has ${describe(machine)}`);
}

/**
 * The machine's only private IPv4 address, or else IPv6 address. If there are several, this fails instead of guessing,
 * because a wrong guess is detected only when another member dials it.
 */
function privateAddress(template: string, machine: Machine): string {
  const external = Object.values(machine.interfaces).flatMap((infos = []) => infos.filter(({ internal }) => !internal));
  const ipv4 = external.filter(({ address }) => PRIVATE.check(address, 'ipv4'));
  const found = ipv4.length > 0 ? ipv4 : external.filter(({ address }) => PRIVATE.check(address, 'ipv6'));
  const [chosen] = found;
  if (chosen !== undefined && found.length === 1) return inAddress(chosen);
  const problem =
    chosen === undefined ? 'matches no address' : `matches ${found.length} addresses; use {{interface NAME}} instead`;
  throw new Error(`${template} ${problem}; this machine has ${describe(machine)}`);
}

/** Excludes link-local addresses, which other machines cannot use without naming their own interface. */
function isReachable({ address }: NetworkInterfaceInfo): boolean {
  return !/^fe[89ab]/i.test(address);
}

function inAddress({ family, address }: NetworkInterfaceInfo): string {
  return family === 'IPv6' ? `[${address}]` : address;
}

function describe(machine: Machine): string {
  const lines = Object.entries(machine.interfaces).map(
    ([name, infos]) => `${name} (${(infos ?? []).map(({ address }) => address).join(', ') || 'no address'})`,
  );
  return lines.join(', ') || 'no interfaces';
}
