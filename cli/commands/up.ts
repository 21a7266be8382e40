/** `quorate up` */
import { type Command, InvalidArgumentError, Option } from 'commander';
import { hostNames } from '../../platform/text/values.ts';
import { parseDataDirectory, parsePositive, parseWhole } from '../terminal/values.ts';
import type { UpOptions } from '../up/up.ts';

export function define(command: Command): void {
  command
    .option('--members <N>', 'number of members, 1 to 7 (default 3)', parsePositive)
    .option(
      '--port <PORT>',
      'client port of the first member, or 0 for free ports; each member uses two ports (default 2379)',
      parseWhole,
    )
    .option('--data-dir <DIR>', "directory for the members' data and logs", parseDataDirectory, '.quorate')
    .addOption(
      new Option(
        '--browser-hosts <NAMES>',
        'comma-separated host names that browsers may use besides IP addresses and local names, or * for all',
      )
        .env('QUORATE_BROWSER_HOSTS')
        .default('localhost')
        .argParser(parseHostNames),
    )
    .addOption(new Option('--fixture', 'serve startCluster() of quorate/testing').hideHelp())
    .addHelpText(
      'after',
      `
Each member runs as a separate process on 127.0.0.1. The cluster keeps its data across restarts.
Ctrl-C stops all members gracefully; a second Ctrl-C kills them.

Examples:
  quorate up
  quorate up --members 5 --port 4001 --data-dir /tmp/five`,
    )
    .action(async (options: Omit<UpOptions, 'isDefaultDataDir'> & { readonly fixture?: true }) => {
      if (options.fixture) return (await import('../up/serve-fixture.ts')).serveFixture();
      const { up } = await import('../up/up.ts');
      process.exitCode = await up({
        ...options,
        isDefaultDataDir: command.getOptionValueSource('dataDir') === 'default',
      });
    });
}

/** Fails once here, because members with an invalid setting would restart forever. */
function parseHostNames(text: string): string {
  const { error } = hostNames.safeParse(text);
  if (error !== undefined) throw new InvalidArgumentError(error.issues[0]!.message);
  return text;
}
