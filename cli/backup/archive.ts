/** `quorate backup follow` */
import { openDestination } from '../../backup/destination/open.ts';
import { archiveLog } from '../../backup/log/archiver.ts';
import { installDnsFallback } from '../../platform/runtime/dns-fallback.ts';
import { interruption } from '../interruption.ts';
import { printMessage } from '../terminal/output.ts';
import type { BackupOptions } from './options.ts';
import { prepareBackup } from './prepare-backup.ts';
import { ArchiverReadiness, serveReadiness } from './readiness.ts';
import { noRetries } from './retry-policies.ts';

export type ArchiveOptions = BackupOptions & { healthPort?: number };

export async function archive(options: ArchiveOptions): Promise<void> {
  installDnsFallback();
  const { client, readKeys, take } = await prepareBackup(options);
  const destination = await openDestination(options.to, { ...options, retryPolicy: noRetries });
  const signal = interruption();
  const readiness = new ArchiverReadiness();
  const { healthPort } = options;
  const health =
    healthPort === undefined ? null : await serveReadiness(healthPort, () => readiness.at(performance.now()));
  await archiveLog({
    client,
    destination,
    readKeys,
    takeBackup: () => take(() => {}),
    onMessage: (message, level) => printMessage(options, message, level),
    onProgress: () => readiness.noteProgress(performance.now()),
    onTimeline: (status) => readiness.noteTimeline(status),
    onProblem: (task, problem) => readiness.noteProblem(task, problem),
    signal,
  }).finally(() => {
    health?.close();
    health?.closeAllConnections();
  });
}
