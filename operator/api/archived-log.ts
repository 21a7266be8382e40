/** Determines whether a cluster's log should be archived now. */
import { currentBackups } from './backup-scope.ts';
import type { RaftCluster } from './types.ts';

/** Archiving starts after the first backup, because the archived log can only be replayed on top of a backup. */
export function archivesLog({ spec, status }: Pick<RaftCluster, 'spec' | 'status'>): boolean {
  return (
    spec.backup?.continuous === true && currentBackups({ spec, status }).lastProved !== undefined && spec.replicas > 0
  );
}
