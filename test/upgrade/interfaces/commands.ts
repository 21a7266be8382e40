/** Lists every command with its flags, and every environment variable that a flag names. */
import { globSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Command } from 'commander';

export async function commandsOf(tree: string): Promise<readonly string[]> {
  // Use the tree's own version of the library, because other versions may name a command's properties differently.
  const library = createRequire(join(tree, 'package.json'))('commander') as typeof import('commander');
  const offered: string[] = [];
  for (const file of globSync('cli/commands/*.ts', { cwd: tree, exclude: ['**/*.test.ts'] })) {
    const module = (await import(pathToFileURL(join(tree, file)).href)) as { define?: (command: Command) => void };
    if (module.define === undefined) continue;
    const command = new library.Command(basename(file, '.ts'));
    module.define(command);
    offered.push(...describe('quorate', command));
  }
  return offered;
}

function describe(parent: string, command: Command): readonly string[] {
  const name = `${parent} ${command.name()}`;
  return [
    name,
    ...command.options.flatMap(({ long, short, required, optional, envVar, description }) => [
      ...[long, short]
        .filter(Boolean)
        .flatMap((flag) => [
          ...(required ? [] : [`${name} ${flag}`]),
          ...(required || optional ? [`${name} ${flag} VALUE`] : []),
        ]),
      ...Array.from(
        `${envVar ?? ''} ${description}`.matchAll(/\bQUORATE_\w+/g),
        ([variable]) => `${name}: ${variable}`,
      ),
    ]),
    ...command.commands.flatMap((inner) => describe(name, inner)),
  ];
}
