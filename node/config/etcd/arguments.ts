/** Parses etcd's command line, which has the syntax of Go's `flag` package. */

import { UserError } from '../../text/user-error.ts';
import { suggestName } from '../suggest-name.ts';
import { etcdFlags, spellings } from './flag-table.ts';
import { checked, type Given } from './given-flags.ts';

/** @throws UserError with etcd's exit code: 2 for a bad flag, and 1 for an argument that is not a flag */
export function parseArguments(args: readonly string[]): readonly Given[] | 'Help' {
  if (args[0] === 'gateway' || args[0] === 'grpc-proxy') {
    throw new UserError(`Quorate has no ${args[0]}: run etcd's own, with the members as its endpoints`);
  }
  const given: Given[] = [];
  const rest = [...args];
  while (rest[0] !== undefined && /^-./s.test(rest[0])) {
    const argument = rest.shift()!;
    if (argument === '--') break;
    const [spelling = '', attached] = argument.replace(/^--?/, '').split(/=(.*)/s);
    if (spelling === 'h' || spelling === 'help') return 'Help';
    const name = spellings.get(spelling);
    if (name === undefined) throw unknownFlag(spelling);
    const text = attached ?? (etcdFlags[name].type.placeholder === null ? 'true' : rest.shift());
    if (text === undefined) throw new UserError(`flag needs an argument: --${spelling}`, 2);
    given.push(checked({ name, text, where: `--${spelling}` }, 2));
  }
  if (rest[0] !== undefined) throw notAFlag(rest[0], given.at(-1));
  return given;
}

/** The message starts like Go's, because scripts look for it to detect which flags a server has. */
function unknownFlag(spelling: string): UserError {
  const meant = suggestName(spelling, [...spellings.keys()], Math.min(3, Math.floor(spelling.length / 3)));
  const advice = meant === null ? 'use --help to list the flags' : `did you mean --${meant}?`;
  return new UserError(`flag provided but not defined: -${spelling}; ${advice}`, 2);
}

function notAFlag(argument: string, previous: Given | undefined): UserError {
  const followsBoolean = previous !== undefined && etcdFlags[previous.name].type.placeholder === null;
  const advice = followsBoolean
    ? `to set a value, write ${previous.where}=${argument}`
    : 'use --help to list the flags';
  return new UserError(`'${argument}' is not a valid flag; ${advice}`);
}
