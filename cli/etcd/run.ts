/** Runs a member from etcd's command line. */
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { flushCompileCache } from 'node:module';
import { resolve } from 'node:path';
import type { Flags } from '../../node/config/etcd/given-flags.ts';
import { parseInvocation } from '../../node/config/etcd/invocation.ts';
import { thisMachine } from '../../node/config/etcd/machine.ts';
import type { Log } from '../../platform/runtime/log.ts';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { documentText } from '../../platform/text/utf8.ts';
import { endWhileLoading } from '../end-while-loading.ts';
import { applyCollectorFlags } from '../memory-flags.ts';
import { helpText, versionText } from './help.ts';

const ALLOW_EMPTY = '--allow-empty';

/** @throws UserError or ConfigError before anything is written, if the settings are invalid */
export async function runEtcd(args: readonly string[]): Promise<void> {
  const isCheck = args[0] === 'check';
  const etcdArgs = isCheck ? args.slice(1).filter((arg) => arg !== ALLOW_EMPTY) : args;
  const invocation = parseInvocation(etcdArgs, process.env, (file) => documentText(readFileSync(file), 'it'));
  if (invocation.kind !== 'Run') {
    process.stdout.write(invocation.kind === 'Help' ? helpText() : versionText);
    return;
  }
  const { flags } = invocation;
  if (isCheck) {
    process.exitCode = await (await import('./check.ts')).checkEtcd(
      flags,
      invocation.warnings,
      args.includes(ALLOW_EMPTY),
    );
    return;
  }
  nameProcess();
  process.exitCode = await endWhileLoading(async () => {
    const { translate } = await import('../../node/config/etcd/translate.ts');
    const { config, warnings } = translate(flags, process.env, thisMachine());
    const { runConfiguredMember } = await import('../../node/main.ts');
    flushCompileCache();
    applyCollectorFlags(config.cacheBytes);
    const onStart = (log: Log): void => {
      for (const { event, fields } of [...invocation.warnings, ...warnings]) log('warn', event, fields);
      if (flags.values['data-dir'] === '') log('warn', 'data_dir_not_set', { data_dir: resolve(config.dataDir) });
    };
    return () => runConfiguredMember(config, { openLogOutputs: () => openLogOutputs(flags), onStart, onReady });
  });
}

/**
 * Sets the name that `pgrep -x` and `ps -C` match. `applyMemoryFlags` has set `argv[0]`. `process.title` would set both,
 * but erase the flags from `ps`.
 */
function nameProcess(): void {
  try {
    writeFileSync('/proc/self/comm', 'etcd');
  } catch {
    // Only Linux has this file.
  }
}

function onReady(log: Log): void {
  // Scripts and test frameworks wait for these words. Testcontainers for Node.js waits for the status.
  log('info', 'ready', { msg: 'ready to serve client requests', status: 'SERVING' });
}

/** Returns the file descriptors of `--log-outputs`. Under systemd, standard error leads to the journal. */
function openLogOutputs(flags: Flags): number[] {
  const descriptors = flags.values['log-outputs'].map((output) => {
    if (['default', 'stderr', 'systemd/journal', '/dev/stderr'].includes(output)) return 2;
    if (['stdout', '/dev/stdout'].includes(output)) return 1;
    try {
      return openSync(output, 'a');
    } catch (error) {
      throw flags.invalid('log-outputs', `names a file that cannot be opened (${reasonOf(error)})`);
    }
  });
  return descriptors.length === 0 ? [2] : [...new Set(descriptors)];
}
