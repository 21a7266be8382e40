/** The options and behavior that `quorate profile` and `kubectl quorate profile` share. */
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import type { Command } from 'commander';
import { createAtomically } from '../../platform/process/atomic-files.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { parseOutputPath } from '../arguments/destination.ts';
import { printJson, printLines } from '../terminal/output.ts';
import { printable } from '../terminal/printable.ts';
import { parsePositive } from '../terminal/values.ts';
import { callTarget, type Target, targetNamed } from './targets.ts';

export type ProfileFlags = { readonly member?: string; readonly seconds: number; readonly file: string };

/** @param firstTarget describes the member that is profiled by default */
export function addProfileOptions(command: Command, program: string, firstTarget: string): Command {
  return command
    .option('--member <NAME>', `member to profile (default: ${firstTarget})`)
    .option('--seconds <N>', 'how long to record, up to 60', parsePositive, 10)
    .option('--file <FILE>', 'file to write', parseOutputPath, 'quorate.cpuprofile')
    .addHelpText(
      'after',
      `
Open the file in Chrome DevTools, Visual Studio Code or speedscope. It contains no keys or values.
Requires administrator credentials.

Examples:
  ${program} profile
  ${program} profile --member db-1 --seconds 30 --file db-1.cpuprofile`,
    );
}

export async function runProfile(targets: readonly Target[], flags: ProfileFlags, isJson: boolean): Promise<void> {
  const { member, seconds, file } = flags;
  const target = member === undefined ? targets[0]! : targetNamed(targets, member);
  if (existsSync(file)) throw new UserError(`${file} already exists: remove it, or choose another with --file`);
  await createAtomically(file, async (unfinished) => {
    const profile = await callTarget(target, seconds, (client, options) => client.cpuProfile(seconds, options));
    await writeFile(unfinished, JSON.stringify(profile));
  });
  if (isJson) printJson({ member: target.name, file });
  else printLines([`saved a CPU profile of ${printable(target.name)} to ${file}`]);
}
