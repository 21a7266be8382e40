/** `quorate node` */
import { flushCompileCache } from 'node:module';
import type { Command } from 'commander';
import { addSettings, settingsGiven } from '../../node/config/command.ts';
import { endWhileLoading } from '../end-while-loading.ts';
import { applyCollectorFlags } from '../memory-flags.ts';

export function define(command: Command): void {
  addSettings(command)
    .addHelpText(
      'after',
      `
Examples:
  quorate node --name m1 --initial-cluster m1=http://10.0.0.1:2379,m2=http://10.0.0.2:2379,m3=http://10.0.0.3:2379 \\
    --listen-client {{private}}:2379 --listen-peer {{private}}:2380
  quorate node --name m4 --join http://10.0.0.1:2379 --listen-client {{private}}:2379 --listen-peer {{private}}:2380
  quorate node                       start an empty member that waits for quorate member add`,
    )
    .action(run);
}

async function run(_: unknown, command: Command): Promise<void> {
  stopWithParent();
  process.exitCode = await endWhileLoading(async () => {
    const { readConfig, runMember } = await import('../../node/main.ts');
    const config = readConfig(settingsGiven(command), process.env);
    // Write the compile cache now. Node does so only on a normal exit, so after a kill the next start would compile
    // everything again.
    flushCompileCache();
    applyCollectorFlags(config.cacheBytes);
    return () => runMember(config, process.env);
  });
}

/**
 * Stops this member when its parent exits. Members that outlived `quorate up` would keep the cluster's ports and
 * directories in use.
 */
function stopWithParent(): void {
  if (process.send === undefined) return;
  const stop = () => process.kill(process.pid, 'SIGTERM');
  // The parent may have exited while this process was loading.
  if (process.connected) process.once('disconnect', stop);
  else stop();
  process.channel?.unref();
}
