/** `quorate backup follow` */
import { openDestination } from '../../backup/destination/open.ts';
import { followLog } from '../../backup/log/follow.ts';
import { interruption } from '../interruption.ts';
import { printJson, printLines } from '../output.ts';
import type { TakingOptions } from './options.ts';
import { FollowReadiness, serveReadiness } from './readiness.ts';
import { noRetries } from './retry-policies.ts';
import { prepareTaking } from './taking.ts';

export type FollowOptions = TakingOptions & { healthPort?: number };

export async function follow(options: FollowOptions): Promise<void> {
  const { client, keys, take } = await prepareTaking(options);
  const destination = await openDestination(options.to, { ...options, retryPolicy: noRetries });
  const signal = interruption();
  const readiness = new FollowReadiness();
  const { healthPort } = options;
  const health =
    healthPort === undefined ? null : await serveReadiness(healthPort, () => readiness.at(performance.now()));
  await followLog({
    client,
    destination,
    keys,
    takeBackup: () => take(() => {}),
    onNews: (message) => (options.json ? printJson({ message }) : printLines([message])),
    onProgress: () => readiness.noteProgress(performance.now()),
    onTrouble: (task, trouble) => readiness.noteTrouble(task, trouble),
    signal,
  }).finally(() => {
    health?.close();
    health?.closeAllConnections();
  });
}
