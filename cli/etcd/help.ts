/** The texts of `--help` and `--version`. */

import { type EtcdFlag, etcdFlags, type FlagName, flagNames } from '../../node/config/etcd/flag-table.ts';
import { VERSION } from '../../platform/process/version.ts';

/** Tools parse the first line, which must have nothing after the version. */
export const versionText = `etcd Version: ${VERSION.etcdserver}
Quorate Version: ${VERSION.quorate}
This is Quorate, not etcd. It serves the etcd ${VERSION.etcdserver} API.
`;

export function usageOf(name: FlagName): string {
  const { placeholder } = etcdFlags[name].type;
  return placeholder === null ? `--${name}` : `--${name} ${placeholder}`;
}

export function flagsHandled(handling: EtcdFlag['handling']): FlagName[] {
  return flagNames.filter((name) => etcdFlags[name].handling === handling);
}

export function helpText(): string {
  const described = (name: FlagName): string => {
    const { help, fallback, handling } = etcdFlags[name];
    const hasDefault = handling === 'Mapped' && fallback !== '' && fallback !== 'false';
    return `  ${usageOf(name)}${hasDefault ? ` (default: ${fallback})` : ''}\n${wrapped(help, '      ')}`;
  };
  const ignored = flagsHandled('Ignored').map((name) => `--${name}`);
  return `Usage: quorate etcd [options]
       quorate etcd check [--allow-empty] [options]

Run one cluster member with etcd's flags, ETCD_* variables or configuration file.
"check" only reports on the flags, certificates, data, disk space and import time. It changes
nothing, and can run while etcd is running. It fails if it finds no data, unless you pass
--allow-empty for a new member.

Options:
${flagsHandled('Mapped').map(described).join('\n')}

Refused, unless set to etcd's default or ignored by etcd too:
${flagsHandled('Refused').map(described).join('\n')}

Accepted and ignored, with one log line each:
${wrapped(ignored.join(', '), '  ')}

Examples:
  quorate etcd                       start a single member on localhost
  quorate etcd --config-file /etc/etcd/etcd.conf.yml
`;
}

function wrapped(text: string, indent: string): string {
  return text.replace(/(\S.{0,92})(?: |$)/g, `${indent}$1\n`).trimEnd();
}
