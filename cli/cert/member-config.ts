/** A member's `member.yaml`, for the systemd unit in examples/machines/. */
import { isIP } from 'node:net';
import { bracketed, clientUrlOf, type Member } from './holders.ts';

/** Where the member's files are installed on its machine. */
export const INSTALL_DIRECTORY = '/etc/quorate';

const REQUIRE_AUTH = [
  '# Refuse keys until authentication is enabled. Without both, every certificate can read and write all keys.',
  'require-auth: true',
];

/** @param initialMembers the members of a new cluster; null for a member that is added to a running one */
export function memberConfig(member: Member, initialMembers: readonly Member[] | null, prestopKey: string): string {
  const { name, hosts, port } = member;
  const listenHost = bracketed(listenHostOf(member));
  const initialCluster = initialMembers?.map((one) => `${one.name}=${clientUrlOf(one)}`).join(',');
  const tlsLines = (use: string): string[] => [
    `${use}-tls-cert: ${INSTALL_DIRECTORY}/${use}.crt`,
    `${use}-tls-key: ${INSTALL_DIRECTORY}/${use}.key`,
    `${use}-tls-ca: ${INSTALL_DIRECTORY}/${use}-ca.crt`,
    `${use}-tls-crl: ${INSTALL_DIRECTORY}/${use}.crl`,
  ];
  return [
    `# ${INSTALL_DIRECTORY}/member.yaml of ${name}. \`quorate node --help\` lists all settings.`,
    `name: "${name}"`,
    'data-dir: /var/lib/quorate',
    `listen-client: "${listenHost}:${port}"`,
    `listen-peer: "${listenHost}:${port + 1}"`,
    `advertise-client-url: ${clientUrlOf(member)}`,
    `advertise-peer: "${bracketed(hosts[0])}:${port + 1}"`,
    '# Health checks and metrics, over plain HTTP.',
    `listen-health: "${listenHost}:${port + 2}"`,
    '# Anyone who knows this key can mark the member unready through that port.',
    `prestop-key: "${prestopKey}"`,
    '# Old Raft log that the log archiver can catch up from after a restart. It is deleted first when disk space is low.',
    'log-archive-size: 1GiB',
    ...(initialCluster === undefined ? [] : [`initial-cluster: ${initialCluster}`]),
    '',
    ...tlsLines('peer'),
    ...tlsLines('client'),
    'client-tls-require-client-cert: true',
    // A running cluster may rely on certificates alone.
    ...(initialMembers === null ? [] : REQUIRE_AUTH),
    '',
  ].join('\n');
}

/**
 * A member with a host name listens on all addresses, because the name may resolve differently on its own machine:
 * Debian maps it to 127.0.1.1.
 */
function listenHostOf({ hosts }: Member): string {
  if (hosts.length === 1 && (isIP(hosts[0]) !== 0 || hosts[0] === 'localhost')) return hosts[0];
  return hosts.some((host) => isIP(host) === 6) ? '::' : '0.0.0.0';
}
