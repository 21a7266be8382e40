/** Reads etcd's flags from its YAML configuration file. */

import { reasonOf } from '../../../platform/text/file-error-reason.ts';
import { UserError } from '../../../platform/text/user-error.ts';
import { parseSettingsYaml } from '../settings-yaml.ts';
import { suggestName } from '../suggest-name.ts';
import { etcdFlags, type FlagName, spellings } from './flag-table.ts';
import { bool, duration } from './flag-types.ts';
import { checked, type Given, type Source, type Warning } from './given-flags.ts';

/** The keys that are inside a section, and their flags. */
export const nestedKeys: ReadonlyMap<string, FlagName> = new Map([
  ['client-transport-security.cert-file', 'cert-file'],
  ['client-transport-security.key-file', 'key-file'],
  ['client-transport-security.client-cert-file', 'client-cert-file'],
  ['client-transport-security.client-key-file', 'client-key-file'],
  ['client-transport-security.client-cert-auth', 'client-cert-auth'],
  ['client-transport-security.trusted-ca-file', 'trusted-ca-file'],
  ['client-transport-security.auto-tls', 'auto-tls'],
  ['client-transport-security.allowed-hostname', 'client-cert-allowed-hostname'],
  ['peer-transport-security.cert-file', 'peer-cert-file'],
  ['peer-transport-security.key-file', 'peer-key-file'],
  ['peer-transport-security.client-cert-file', 'peer-client-cert-file'],
  ['peer-transport-security.client-key-file', 'peer-client-key-file'],
  ['peer-transport-security.client-cert-auth', 'peer-client-cert-auth'],
  ['peer-transport-security.trusted-ca-file', 'peer-trusted-ca-file'],
  ['peer-transport-security.auto-tls', 'peer-auto-tls'],
  ['peer-transport-security.allowed-cn', 'peer-cert-allowed-cn'],
  ['peer-transport-security.allowed-hostname', 'peer-cert-allowed-hostname'],
  ['peer-transport-security.skip-client-san-verification', 'peer-skip-client-san-verification'],
  ['socket-options.reuse-address', 'socket-reuse-address'],
  ['socket-options.reuse-port', 'socket-reuse-port'],
  ['discovery-config.endpoints', 'discovery-endpoints'],
  ['discovery-config.token', 'discovery-token'],
]);

const sections = new Set([...nestedKeys.keys()].map((key) => key.split('.')[0]!));
const onlyNested = new Set([...nestedKeys.values()].filter((name) => !name.startsWith('discovery')));

const keys: ReadonlyMap<string, FlagName> = new Map([
  ...[...spellings].filter(([, name]) => !onlyNested.has(name) && name !== 'config-file' && name !== 'version'),
  ['experimental-peer-skip-client-san-verification', 'peer-skip-client-san-verification'],
  ['experimental-snapshot-catch-up-entries', 'snapshot-catchup-entries'],
  ...nestedKeys,
]);

/**
 * Undocumented keys that etcd also reads (the names of its Go fields), and their documented equivalents. These keys can
 * restrict access, so they are refused rather than ignored.
 */
const GO_FIELDS: ReadonlyMap<string, string> = new Map([
  ['clienttlsinfo', 'client-transport-security and client-crl-file'],
  ['peertlsinfo', 'peer-transport-security and peer-crl-file'],
  ['hostwhitelist', 'host-whitelist'],
]);

/**
 * An unknown key is only a warning, because etcd ignores it and the file may have worked for years.
 *
 * @throws UserError if the file is unreadable or a value is invalid
 */
export function readConfigFile(file: string, readFile: (file: string) => string): Source {
  const given: Given[] = [];
  const warnings: Warning[] = [];
  for (const [key, value] of entriesOf(file, parseFile(file, readFile))) {
    // An empty value means the default, except for `initial-cluster`, whose default would bootstrap a separate cluster.
    if (value === null || (value === '' && key !== 'initial-cluster')) continue;
    const where = `${file}: ${key}`;
    if (key === 'client-transport-security.allowed-cn') {
      if (Array.isArray(value) && value.length === 0) continue;
      throw new UserError(`${where} is not supported: restrict clients with allowed-hostname, or with users and roles`);
    }
    if (GO_FIELDS.has(key)) throw new UserError(`${where} is not supported: use ${GO_FIELDS.get(key)} instead`);
    const name = keys.get(key);
    if (name === undefined)
      warnings.push({ event: 'etcd_flag_ignored', fields: { flag: where, why: whyUnknown(key) } });
    else given.push(checked({ name, text: flagText(name, value, where), where }, 1));
  }
  return { given, warnings };
}

function parseFile(file: string, readFile: (file: string) => string): unknown {
  try {
    return parseSettingsYaml(readFile(file), 'Etcd');
  } catch (error) {
    throw new UserError(`cannot read the configuration file ${file}: ${reasonOf(error)}`);
  }
}

/** Flattens the sections. Keys are case-insensitive, as in etcd. */
function entriesOf(file: string, content: unknown, prefix = ''): [string, unknown][] {
  if (content === null || content === undefined) return [];
  if (typeof content !== 'object' || Array.isArray(content)) {
    const what = prefix === '' ? file : `${file}: ${prefix.slice(0, -1)}`;
    throw new UserError(`${what} must be a YAML mapping, with lines of the form 'key: value'`);
  }
  return Object.entries(content).flatMap(([written, value]): [string, unknown][] => {
    const key = prefix + written.toLowerCase();
    return sections.has(key) ? entriesOf(file, value, `${key}.`) : [[key, value]];
  });
}

/** Converts a YAML value to the text of the equivalent flag. */
function flagText(name: FlagName, value: unknown, where: string): string {
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value.join(',');
  if (typeof value !== 'string') throw new UserError(`${where} must be a single value or a list of values`);
  const { type } = etcdFlags[name];
  if (type === duration && /^-?\d+$/.test(value)) return `${value}ns`;
  if (type === bool && /^(?:y|yes|on)$/i.test(value)) return 'true';
  if (type === bool && /^(?:n|no|off)$/i.test(value)) return 'false';
  // Remove the line break that ends a YAML block scalar.
  return value.trimEnd();
}

function whyUnknown(key: string): string {
  const nested = [...nestedKeys].find(([, name]) => name === key)?.[0];
  const meant = nested ?? suggestName(key, [...keys.keys()], 2);
  return `etcd has no such key, and ignores it too.${meant === null ? '' : ` Did you mean ${meant}?`}`;
}
