/**
 * Generates the CLI reference from the commander definitions of `quorate` and `kubectl quorate`. The page describes each
 * flag once, and leaves the notes and examples to `--help`.
 */
import type { Command, Option } from 'commander';
import { quorateProgram } from '../cli/program.ts';
import { pluginProgram } from '../kubectl/program.ts';
import { code, codeList, sentence, sentences } from './markdown.ts';

/** The commands whose flags have their own page. */
const FLAG_PAGES: Readonly<Record<string, string>> = {
  'quorate node': '[Member configuration](configuration.md)',
  'quorate etcd': '[etcd flags](etcd-flags.md)',
};

/** The subcommands whose description only restates their name. */
const SELF_EXPLANATORY: ReadonlySet<string> = new Set(
  [
    'alarm list',
    'auth status',
    'lease grant',
    'lease list',
    'limit remove',
    'member list',
    'member promote',
    'role get',
    'role list',
    'user get',
    'user grant-role',
    'user list',
    'user revoke-role',
  ].map((name) => `quorate ${name}`),
);

/** The flags whose description only restates their name, or the command's description, by top-level command. */
const SELF_EXPLANATORY_FLAGS: Readonly<Record<string, readonly string[]>> = {
  'quorate up': ['--data-dir'],
  'quorate operator': ['--lease-name', '--lease-namespace', '--log-level', '--context'],
  'quorate put': ['--lease', '--if-revision', '--if-absent', '--prev'],
  'quorate get': ['--revision', '--keys-only', '--count', '--limit'],
  'quorate del': ['--all', '--if-revision'],
  'quorate watch': ['--prefix', '--prev'],
  'quorate blame': ['--prefix', '--limit'],
  'quorate lease': ['--id', '--once'],
  'quorate rewind': ['--prefix', '--all', '--dry-run', '--yes'],
  'quorate revert': ['--prefix', '--all'],
  'quorate export': ['--revision'],
  'quorate profile': ['--file'],
  'quorate drill': ['--transfer-leader-every'],
  'quorate limit': ['--keys', '--writes-per-second'],
  'quorate role': ['--prefix', '--all'],
  'quorate recover': ['--others-are-stopped'],
  'quorate backup': ['--prefix'],
  'quorate follow': ['--yes', '--source-password-file', '--source-ca', '--source-cert', '--source-key'],
  'kubectl quorate status': ['--all-namespaces'],
  'kubectl quorate plan': ['--replicas', '--read-replicas', '--image'],
  'kubectl quorate logs': ['--follow', '--since', '--tail', '--previous'],
  'kubectl quorate restore': ['--yes'],
  'kubectl quorate report': ['--tail'],
};

/** The flags that another page explains in full, by top-level command. */
const GUIDED_FLAGS: Readonly<Record<string, { readonly flags: readonly string[]; readonly guide: string }>> = {
  'quorate increment': { flags: ['--max', '--ttl'], guide: '[Counters](http-api.md#counters)' },
  'quorate import': {
    flags: ['--depth', '--schema', '--allow-unknown-names'],
    guide: '[Typed values](key-import-formats.md#typed-values) and [Schemas](key-import-formats.md#schemas)',
  },
  'quorate top': { flags: ['--disconnect'], guide: '[Diagnose load](../guides/diagnose-load.md#disconnect-a-client)' },
  'quorate follow': {
    flags: ['--switchover', '--writers-stopped'],
    guide: '[Switchover](../guides/standby-cluster.md#switchover) and [Live migration](../migration/live.md)',
  },
  'kubectl quorate replace': {
    flags: ['--other-storage-class'],
    guide: '[Change the StorageClass](../kubernetes/storage.md#change-the-storageclass)',
  },
  'kubectl quorate restore': {
    flags: ['--dry-run', '--list'],
    guide: '[Rehearse a restore](../kubernetes/backup-restore.md#rehearse-a-restore)',
  },
  'kubectl quorate drill': {
    flags: ['--user-secret'],
    guide: '[Drill on Kubernetes](../guides/failure-drills.md#drill-on-kubernetes)',
  },
};

const ERRORS_SECTION = `### Errors in scripts

The exit code is 2 for a usage error, and 1 for any other error (3 with \`--exit-code\`). With \`--json\`, the last line on standard error repeats the error as
\`{"error":{"code":"key_not_found","message":"…"}}\`. The code is \`usage\`, \`failed\`, or one of those of the [HTTP API](http-api.md#errors) or the client, such as \`precondition_failed\` for \`--if-absent\`.
After \`unreachable\`, \`no_leader\` or \`timeout\`, the cluster is unavailable, and a write may have been applied.

A negative result, such as an unhealthy member in \`status\`, exits with 1 without an error.
To read an optional key, use \`value=$(quorate get KEY --default VALUE) || exit\`, which still fails during an outage.
With \`--json\`, the result then has \`"is_default":true\`.`;

/** The top-level command whose section describes a flag, by the flag's `identityOf`. */
type Homes = ReadonlyMap<string, Command>;

export async function cliPage(): Promise<string> {
  const [quorate, plugin] = [await quorateProgram(() => true), pluginProgram()];
  const shared = sharedOptions(leavesOf(quorate));
  const commands = [quorate, plugin].flatMap(subcommandsOf);
  // The first command that has a flag overwrites the later ones.
  const homes: Homes = new Map(
    commands
      .toReversed()
      .flatMap((command) => optionsBelow(command).map((option) => [identityOf(option), command] as const)),
  );
  const sections = (program: Command, omitted: readonly Option[]): string[] =>
    subcommandsOf(program).flatMap((command) => section(command, omitted, homes));
  return `${[
    '<!-- Generated by `npm run docs` from cli/ and kubectl/. Do not edit. -->',
    '# CLI reference',
    'Add `--help` to a command of `quorate` or [`kubectl quorate`](#kubectl-quorate) for its arguments, output format, exit codes and examples, and for the flags that this page only names.',
    '## quorate',
    index(quorate),
    '### Shared flags',
    'Every command that contacts a cluster accepts these flags. Most other commands accept `--json`.',
    shared.map(flagItem).join('\n'),
    otherDefaults(quorate, shared),
    ERRORS_SECTION,
    ...sections(quorate, shared),
    '## kubectl quorate',
    'See [The kubectl plugin](../kubernetes/kubectl-plugin.md) for installation and permissions. `NAME` is the RaftCluster. In brackets, it is optional if the namespace has only one.',
    `Every command accepts these flags of kubectl: ${codeList(visibleOptions(plugin).map(({ flags }) => flags))}.`,
    ...sections(plugin, []),
  ]
    .filter((part) => part !== '')
    .join('\n\n')}\n`;
}

function subcommandsOf(command: Command): Command[] {
  return command
    .createHelp()
    .visibleCommands(command)
    .filter((one) => command.commands.includes(one));
}

function leavesOf(command: Command): Command[] {
  const subcommands = subcommandsOf(command);
  return subcommands.length === 0 ? [command] : subcommands.flatMap(leavesOf);
}

const pathOf = (command: Command): string => (command.parent ? `${pathOf(command.parent)} ` : '') + command.name();
const linkTo = (command: Command, text: string): string => `[${code(text)}](#${pathOf(command).replaceAll(' ', '-')})`;
const visibleOptions = (command: Command): Option[] => command.options.filter(({ hidden }) => !hidden);
const optionsBelow = (command: Command): Option[] => leavesOf(command).flatMap(visibleOptions);
const identityOf = (option: Option): string => `${option.flags} ${descriptionOf(option)}`;
const differOnlyInDefault = (a: Option, b: Option): boolean => a.flags === b.flags && a.description === b.description;

/** The options that at least a third of the commands define identically. */
function sharedOptions(commands: readonly Command[]): Option[] {
  const uses = [...Map.groupBy(commands.flatMap(visibleOptions), identityOf).values()];
  return uses.filter(({ length }) => length >= commands.length / 3).map(([first]) => first!);
}

function otherDefaults(program: Command, shared: readonly Option[]): string {
  return sentences(
    ...shared.map((usual) => {
      const exceptions = leavesOf(program).flatMap((command) =>
        visibleOptions(command)
          .filter((option) => differOnlyInDefault(option, usual) && defaultOf(option) !== defaultOf(usual))
          .map((option) => `${code(command.name())} (${defaultOf(option)})`),
      );
      return exceptions.length === 0 ? '' : `${code(usual.long!)} has another default for ${exceptions.join(', ')}.`;
    }),
  );
}

function index(program: Command): string {
  return [...Map.groupBy(subcommandsOf(program), (command) => command.helpGroup())]
    .map(([group, commands]) => `- **${group}** ${commands.map((one) => linkTo(one, one.name())).join(', ')}`)
    .join('\n');
}

/** A top-level command, with its subcommands and all their flags. */
function section(command: Command, shared: readonly Option[], homes: Homes): string[] {
  const heading = `### ${pathOf(command)}`;
  const page = FLAG_PAGES[pathOf(command)];
  if (page !== undefined) return [heading, `${sentence(command.description())} See ${page}.`];
  const own = optionsBelow(command).filter((option) => !shared.some((one) => differOnlyInDefault(one, option)));
  const distinct = [...Map.groupBy(own, identityOf).values()].map(([first]) => first!);
  const leaves = leavesOf(command);
  const byUsers = Map.groupBy(distinct, (option) => {
    const users = leaves.filter((leaf) => visibleOptions(leaf).map(identityOf).includes(identityOf(option)));
    return codeList(users.map((leaf) => leaf.name()));
  });
  const itemsOf = (users: string): string[] => flagItems(byUsers.get(users) ?? [], command, homes);
  if (leaves.length === 1) return [heading, synopsis(leaves[0]!), itemsOf(code(leaves[0]!.name())).join('\n')];
  const nest = (title: string, users: string): string[] => [`- ${title}`, ...itemsOf(users).map((item) => `  ${item}`)];
  const severalUsers = [...byUsers.keys()].filter((users) => users.includes(','));
  const items = [
    ...leaves.flatMap((leaf) =>
      nest(SELF_EXPLANATORY.has(pathOf(leaf)) ? code(usageOf(leaf)) : synopsis(leaf), code(leaf.name())),
    ),
    ...severalUsers.flatMap((users) => nest(`Flags of ${users}:`, users)),
  ];
  return [heading, items.join('\n')];
}

const flagItem = (option: Option): string => `- ${code(option.flags)}: ${descriptionOf(option)}`;

function flagItems(options: readonly Option[], command: Command, homes: Homes): string[] {
  const homeOf = (option: Option): Command => homes.get(identityOf(option))!;
  const evident = options.filter((option) => SELF_EXPLANATORY_FLAGS[pathOf(homeOf(option))]?.includes(option.long!));
  const { flags = [], guide } = GUIDED_FLAGS[pathOf(command)] ?? {};
  const guided = options.filter((option) => flags.includes(option.long!));
  const described = options.filter((option) => !evident.includes(option) && !guided.includes(option));
  const items = [...Map.groupBy(described, homeOf)].flatMap(([home, some]) =>
    home === command
      ? some.map(flagItem)
      : `- ${codeList(some.map(({ long }) => long!))}: As in ${linkTo(home, pathOf(home))}.`,
  );
  if (guided.length > 0) items.push(`- ${guided.map(flagWithDefault).join(', ')}: See ${guide}.`);
  return evident.length === 0 ? items : [...items, `- ${evident.map(flagWithDefault).join(', ')}`];
}

function flagWithDefault(option: Option): string {
  const fallback = defaultOf(option);
  return sentences(code(option.flags), fallback && `(default: ${code(fallback)})`);
}

const usageOf = (leaf: Command): string => sentences(leaf.name(), leaf.usage().replace('[options]', '').trim());

function synopsis(leaf: Command): string {
  const repeatsHeading = leaf.parent?.parent === null && leaf.registeredArguments.length === 0;
  const description = sentence(leaf.description());
  const choices = leaf.registeredArguments.flatMap((argument) =>
    argument.argChoices?.some((choice) => !description.includes(choice))
      ? `${code(argument.name())} is one of ${codeList(argument.argChoices)}.`
      : [],
  );
  return sentences(repeatsHeading ? '' : `${code(usageOf(leaf))}:`, description, ...choices);
}

function defaultOf({ defaultValue, defaultValueDescription }: Option): string {
  const value: string | number | string[] | undefined = typeof defaultValue === 'boolean' ? '' : defaultValue;
  return defaultValueDescription ?? [value ?? ''].flat().join(',');
}

function descriptionOf(option: Option): string {
  const { description, defaultValue, envVar, argChoices, mandatory } = option;
  const fallback = defaultOf(option);
  return sentences(
    sentence(description),
    argChoices ? `One of ${codeList(argChoices)}.` : '',
    fallback === '' ? '' : `Default: ${fallback.includes(' ') ? fallback : code(fallback)}.`,
    mandatory && defaultValue === undefined ? 'Required.' : '',
    envVar ? `Variable: ${code(envVar)}.` : '',
  );
}
