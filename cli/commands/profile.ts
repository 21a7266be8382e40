/** `quorate profile` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { addProfileOptions, type ProfileFlags, runProfile } from '../diagnostics/profile.ts';
import { discoverTargets } from '../diagnostics/targets.ts';

export function define(command: Command): void {
  addConnectionOptions(addProfileOptions(command, 'quorate', 'the first endpoint').action(profile));
}

async function profile(options: ConnectionOptions & ProfileFlags): Promise<void> {
  const targets = await discoverTargets(await connect(options), options.timeout);
  await runProfile(targets, options, options.json === true);
}
