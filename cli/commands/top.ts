/** `quorate top` */
import type { Command } from 'commander';
import { addConnectionOptions, type ConnectionOptions, connect } from '../connection.ts';
import { discoverTargets } from '../diagnostics/targets.ts';
import { addTopOptions, runTop, type TopFlags } from '../diagnostics/top.ts';

export function define(command: Command): void {
  addConnectionOptions(addTopOptions(command, 'quorate').action(top));
}

async function top(options: ConnectionOptions & TopFlags): Promise<void> {
  const targets = await discoverTargets(await connect(options), options.timeout);
  await runTop(targets, options, options.json === true);
}
