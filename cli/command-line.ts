/** Interprets the words of a command line with the command definitions, before commander parses them. */
import { Command, type Option } from 'commander';
import { addConnectionOptions } from './connection.ts';

const connectionOptions: readonly Option[] = addConnectionOptions(new Command()).options;

/**
 * Moves connection options that precede a command or subcommand behind it, because etcdctl accepts them anywhere.
 * @returns the new arguments; the names that lead to the innermost command, that command, and all other arguments
 */
export function resolveWords(
  program: Command,
  args: readonly string[],
): { args: string[]; path: string[]; command: Command; rest: string[] } {
  if (args[0] === 'help') {
    // Commander's help command considers only the first name.
    const topic = resolveWords(program, args.slice(1));
    if (topic.path.length > 1) return { ...topic, args: [...topic.path, '--help'] };
  }
  const path: string[] = [];
  const moved: string[] = [];
  const rest = [...args];
  let command = program;
  while (command.commands.length > 0 && rest.length > 0) {
    const word = rest[0]!;
    const isFlag = ({ long }: Option): boolean => long === word.split('=')[0];
    const option = command.options.some(isFlag) ? undefined : connectionOptions.find(isFlag);
    const inner = command.commands.find((one) => one.name() === word);
    if (option !== undefined) moved.push(...rest.splice(0, option.required && !word.includes('=') ? 2 : 1));
    else if (inner === undefined) break;
    else {
      path.push(rest.shift()!);
      command = inner;
    }
  }
  // An unknown command must come first, so that the error names it and not the options.
  const after = command.commands.length === 0 ? [...moved, ...rest] : [...rest, ...moved];
  return { args: [...path, ...after], path, command, rest: [...moved, ...rest] };
}

/** Returns the words before the cursor. Bash splits words at equal signs and colons, so those are joined again. */
export function typedWords(words: readonly string[]): string[] {
  return words
    .slice(0, -1)
    .join('\0')
    .replace(/\0([=:])(?:\0|$)/g, '$1')
    .split('\0')
    .filter(Boolean);
}

/** Each candidate is a name and a description. */
type Completions = { readonly candidates: (readonly [string, string])[]; readonly acceptsPath: boolean };

/** Returns the completions of the last word. */
export function completeWord(program: Command, words: readonly string[]): Completions {
  const current = words.at(-1) ?? '';
  const before = typedWords(words);
  const { command, rest } = resolveWords(program, before[0] === 'help' ? before.slice(1) : before);
  const help = command.createHelp();
  const options = [...help.visibleOptions(command), ...(command.commands.length > 0 ? connectionOptions : [])];
  const takingValue = (word = '') => options.find(({ long, required }) => required && long === word.replace(/=$/, ''));
  const offer = (all: Completions['candidates'], placeholder = ''): Completions => ({
    candidates: all.filter(([name]) => name.startsWith(current)),
    // Bash also passes redirections, and the flags of quorate etcd are not among the definitions.
    acceptsPath:
      /FILE|DIR|PATH|DESTINATION/.test(placeholder) || /[<>]$/.test(rest.at(-1) ?? '') || command.name() === 'etcd',
  });
  const choices = (names: readonly string[] = []) => names.map((name) => [name, ''] as const);
  const pending = takingValue(rest.at(-1)) ?? takingValue(/^--.*?=/.exec(current)?.[0]);
  if (pending !== undefined) return offer(choices(pending.argChoices), pending.flags);
  if (current.startsWith('-')) return offer(options.map(({ long, description }) => [long ?? '', description]));
  if (command.commands.length > 0)
    return offer(help.visibleCommands(command).map((inner) => [inner.name(), help.subcommandDescription(inner)]));
  const given = rest.filter((word, index) => !word.startsWith('-') && takingValue(rest[index - 1]) === undefined);
  const argument = command.registeredArguments[given.length];
  return offer(choices(argument?.argChoices), argument?.name());
}
