/** Decides whether a setting for a feature that Quorate lacks prevents the start, or is a leftover that etcd ignores too. */
import { isDeepStrictEqual } from 'node:util';
import { UserError } from '../../text/user-error.ts';
import { etcdFlags } from './flag-table.ts';
import type { Flags, Given, Warning } from './given-flags.ts';

/** @throws UserError that lists the refused settings that are not leftovers */
export function leftoverWarnings({ given, values }: Flags, hasData: boolean): Warning[] {
  const refused = [...given.values()].filter(({ name, text }) => {
    const { handling, type, fallback } = etcdFlags[name];
    return handling === 'Refused' && text !== '' && !isDeepStrictEqual(values[name], type.parse(fallback));
  });
  const problems = refused
    .filter((one) => !isLeftover(one, hasData))
    .map(({ name, text, where }) => `${where}: '${text}' is not supported. ${etcdFlags[name].help}`);
  if (problems.length > 0) throw new UserError(problems.join('\n'));
  return refused.map(({ name, where }) => ({
    event: 'etcd_flag_ignored',
    fields: { flag: where, why: etcdFlags[name].help },
  }));
}

function isLeftover({ name, where }: Given, hasData: boolean): boolean {
  // etcd 3.6 rejects these as flags, but ignores them as variables and in its file.
  if (name === 'enable-v2' || name === 'experimental-enable-v2v3') return where !== `--${name}`;
  // Discovery and the proxy mode apply only to a first start.
  return hasData;
}
