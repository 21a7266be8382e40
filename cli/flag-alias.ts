import { Option } from 'commander';

/** A hidden name of a boolean flag, which stored Deployments and StatefulSets still pass. */
export function flagAlias(alias: string, flag: string): Option {
  return new Option(alias).hideHelp().implies({ [new Option(flag).attributeName()]: true });
}
