/** Three replicas that elect a leader, and campaign again after any error of the client. */
import type { Lock } from '../../../client/index.ts';
import { waitMs } from '../../../client/wait.ts';
import type { Application, Environment } from './application.ts';

export function startScheduler({ library, client, prefix, signal }: Environment): Application {
  const leaders = new Set<Lock>();
  const lead = async (lock: Lock): Promise<void> => {
    leaders.add(lock);
    await waitMs(Number.POSITIVE_INFINITY, AbortSignal.any([lock.lost, signal])).catch(() => undefined);
    leaders.delete(lock);
  };
  const runReplica = async (): Promise<void> => {
    while (!signal.aborted) {
      try {
        await library.campaign(client, `${prefix}leader`, lead, { ttlSeconds: 3, signal });
      } catch (error) {
        if (!(error instanceof library.QuorateError)) throw error;
      }
    }
  };
  return {
    running: Promise.all([runReplica(), runReplica(), runReplica()]),
    isWorking: (items) => {
      const [first] = items.filter(({ lease }) => lease !== null).sort((a, b) => a.createRevision - b.createRevision);
      return leaders.size === 1 && [...leaders][0]!.key === first?.key;
    },
  };
}
