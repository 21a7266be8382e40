/** `quorate backup` */
import type { Command, Option } from 'commander';
import { parseOutputPath } from '../arguments/destination.ts';
import type { ArchiveOptions } from '../backup/archive.ts';
import type { BlameOptions } from '../backup/blame.ts';
import {
  addBackupOptions,
  addStoredOptions,
  fromOperator,
  KEY_FILE,
  raftClusterOption,
  type StoredOptions,
  TIMELINE,
} from '../backup/options.ts';
import type { RestoreOptions } from '../backup/restore.ts';
import type { RunOptions } from '../backup/run.ts';
import type { VerifyOptions } from '../backup/verify.ts';
import { parseSince, parseTarget } from '../moment.ts';
import { parsePositive } from '../terminal/values.ts';

type ListOptions = StoredOptions & { raftCluster?: string; reportFile?: string; reportLog?: true };

export function define(command: Command): void {
  command.addHelpText(
    'after',
    `
Examples:
  quorate backup run --to /backups                        take a backup and verify it
  quorate backup run --to s3://my-bucket/quorate          uses the standard AWS credentials
  quorate backup run --to azure://backups/quorate         uses AZURE_STORAGE_ACCOUNT with a key or an identity
  quorate backup follow --to /backups                     archive the log for point-in-time recovery
  quorate backup list --from /backups
  quorate backup prune --from /backups --keep 30
  quorate backup blame config/ --prefix --since 2026-12-01 --from /backups
  quorate backup restore --from /backups --out last.snapshot
  quorate backup restore --from /backups --to 2026-12-18T14:05:00Z --out then.snapshot
  quorate snapshot restore last.snapshot --data-dir restored && quorate up --data-dir restored

Verification and restore unpack the backup in TMPDIR, which needs enough free space for the whole store.`,
  );
  addBackupOptions(
    command
      .command('run')
      .description('Take a backup, read it back, and compare its keys with those of a quorum of the members.')
      .option(
        '--keep <N>',
        'afterwards keep only the newest N backups, as prune does; exits with 1 if that fails, although the backup is valid',
        parsePositive,
      )
      .option(
        '--report-file <FILE>',
        'also write the result to this file as JSON, overwriting it; a failure of --keep is then reported there, with exit code 0',
      )
      .addOption(listFromOperator('--pinned <IDS>', 'QUORATE_PINNED_BACKUPS'))
      .addOption(listFromOperator('--expected <IDS>', 'QUORATE_EXPECTED_BACKUPS'))
      .addOption(fromOperator('--await-fence <SECONDS>', 'QUORATE_AWAIT_FENCE_SECONDS').argParser(parsePositive))
      .action(async (options: RunOptions) => (await import('../backup/run.ts')).run(options)),
  );
  addBackupOptions(
    command
      .command('follow')
      .description('Continuously archive the Raft log for point-in-time recovery.')
      .option(
        '--health-port <PORT>',
        'serve /readyz on this port: 200 while archiving works, otherwise 503',
        parsePositive,
      )
      .action(async (options: ArchiveOptions) => (await import('../backup/archive.ts')).archive(options)),
  );
  addStoredOptions(
    command
      .command('list')
      .description('List the verified backups.')
      .addOption(raftClusterOption())
      .addOption(reportFileOption())
      .addOption(fromOperator('--report-log', 'QUORATE_REPORT_LOG'))
      .addOption(fromOperator(KEY_FILE[0], 'QUORATE_LOG_KEY_FILE'))
      .action(async ({ raftCluster, reportFile, reportLog, ...options }: ListOptions) => {
        if (raftCluster === undefined || reportFile === undefined)
          await (await import('../backup/list.ts')).list(options);
        else if (reportLog)
          await (await import('../backup/report-restorable.ts')).reportRestorable(options, raftCluster, reportFile);
        else await (await import('../backup/report-named.ts')).reportNamed(options, raftCluster, reportFile);
      }),
  );
  addStoredOptions(
    command
      .command('verify')
      .description('Read a backup again and check its integrity.')
      .argument('[ID]', 'backup ID (default: the newest backup)')
      .option(
        '--replay',
        'also verify the archived log: replay it onto the previous backup, which must reproduce this backup',
      )
      .option(...TIMELINE)
      .option(...KEY_FILE)
      .action(async (id: string | undefined, options: VerifyOptions) =>
        (await import('../backup/verify.ts')).verify(id, options),
      ),
  );
  addStoredOptions(
    command
      .command('prune')
      .description(
        'Remove old backups. Always keeps the newest backup, and the newest one that was verified against the members.',
      )
      .requiredOption('--keep <N>', 'number of backups to keep', parsePositive)
      .action(async (options: StoredOptions & { keep: number }) => (await import('../backup/prune.ts')).prune(options)),
  );
  addStoredOptions(
    command
      .command('blame')
      .description('Show who changed a key and when, from the archived log.')
      .argument('[KEY]')
      .option('--prefix', 'include all keys that start with KEY; without KEY, all keys')
      .option('--since <TIME>', 'start time: 2026-12-01, 14:05 (today), or 2026-12-18T14:05:00Z', parseSince)
      .option(...TIMELINE)
      .option(...KEY_FILE)
      .addHelpText(
        'after',
        `
Prints one line per change, oldest first, with tab-separated revision, time, user, key and value.`,
      )
      .action(async (key: string | undefined, options: BlameOptions) =>
        (await import('../backup/blame.ts')).blame(key, options),
      ),
  );
  defineRestore(command);
}

function defineRestore(command: Command): void {
  addStoredOptions(
    command
      .command('restore')
      .description('Restore a backup or a point in time to a snapshot file, for use with quorate snapshot restore.')
      .option(
        '--to <REVISION|TIME>',
        'state to restore: a revision, latest, or a time such as 14:05 (today) or 2026-12-18T14:05:00Z; if the backups do not reach it, the command fails and names the closest revision',
        parseTarget,
        'latest',
      )
      .requiredOption('--out <FILE>', 'snapshot file to create; it must not exist', parseOutputPath)
      .option(...TIMELINE)
      .option(...KEY_FILE)
      .option(
        '--serve <PORT>',
        'after the restore, serve the --out file over HTTP on this port for "quorate snapshot fetch"; after a restart, the same command reuses its file',
        parsePositive,
      )
      .option('--token-file <FILE>', 'with --serve: file with a shared secret that encrypts the transfer')
      .addOption(reportFileOption())
      .addOption(fromOperator('--volume-bytes <N>', 'QUORATE_VOLUME_BYTES').argParser(parsePositive))
      .action(async (options: RestoreOptions) => {
        const { restore, restoreAndReport, restoreAndServe } = await import('../backup/restore.ts');
        if (options.serve !== undefined) await restoreAndServe(options, options.serve);
        else if (options.reportFile !== undefined) await restoreAndReport(options, options.reportFile);
        else await restore(options);
      }),
  );
}

function listFromOperator(flags: string, variable: string): Option {
  return fromOperator(flags, variable).argParser((text) => text.split(',').filter((item) => item !== ''));
}

function reportFileOption(): Option {
  return fromOperator('--report-file <FILE>', 'QUORATE_REPORT_FILE');
}
