/** BackedUp: whether the last backup succeeded and backups are on schedule. */
import type { BackupSpec } from '../../api/backup.ts';
import { currentBackups } from '../../api/backup-scope.ts';
import { nextTime } from '../../api/schedule.ts';
import { wholeSentence } from '../../api/sentence.ts';
import type { RaftClusterStatus } from '../../api/types.ts';
import { type Finder, type Finding, no, unknown, yes } from '../../procedures/finding.ts';

export const backedUp: Finder = ({ cluster: { spec }, previous, observed }) => {
  const { backup } = spec;
  if (backup === undefined) return unknown('NotAsked', 'spec.backup is not set.');
  if (spec.replicas === 0)
    return unknown('Hibernating', 'spec.replicas is 0: there are no writes, and no backups are taken.');
  const { lastProved, failure, restorableFrom, everyRevisionSince, log, pruneProblem } = currentBackups({
    spec,
    status: previous,
  });
  const why =
    failure === undefined ? '' : `${failure.name === '' ? 'No backup can be taken' : failure.name}: ${failure.message}`;
  const misplanned = late(backup, lastProved?.takenAt ?? failingSince(previous), observed.nowMs);
  if (misplanned !== null) return { ...misplanned, message: `${misplanned.message} ${why}`.trimEnd() };
  if (why !== '') return no('BackupFailed', why);
  if (lastProved === undefined) return unknown('NotYet', 'No backup has been taken yet.');
  if (backup.continuous && log?.archived !== true) {
    return no(
      'LogNotArchived',
      `The log is not being archived: ${log?.message ?? 'archiving starts after the first backup'}.`,
    );
  }
  const { name, revision, takenAt, proof } = lastProved;
  const eachBackup = `to any backup since ${restorableFrom}`;
  const span =
    !backup.continuous || everyRevisionSince === undefined
      ? eachBackup
      : 'to any revision since ' +
        `${everyRevisionSince}${everyRevisionSince === restorableFrom ? '' : `, and ${eachBackup}`}`;
  const wasCompared = proof === 'Compared' ? ' and matches the data of a quorum' : '';
  const notPruned =
    pruneProblem === undefined ? '' : ` ${wholeSentence(`Old backups cannot be removed: ${pruneProblem}`)}`;
  return yes(
    'Proved',
    `The cluster can be restored ${span}. The latest backup, ${name} (${takenAt}, revision ${revision}), was ` +
      `read back${wasCompared}.${notPruned}`,
  );
};

/** The time since which backups have been failing, for a cluster that never had a successful one. */
function failingSince({ conditions = [] }: RaftClusterStatus): string | undefined {
  return conditions.find(({ type, status }) => type === 'BackedUp' && status === 'False')?.lastTransitionTime;
}

/**
 * A backup is overdue after two schedule periods, that is, when two consecutive scheduled runs have produced no backup.
 *
 * @param since the time of the last backup
 */
function late({ schedule, timeZone }: BackupSpec, since: string | undefined, nowMs: number): Finding | null {
  if (schedule === undefined) return null;
  const next = nextTime({ schedule, timeZone }, since === undefined ? nowMs : Date.parse(since));
  if (next.kind === 'Never') return no('ScheduleInvalid', `spec.backup.schedule is invalid: ${next.problem}.`);
  const second = nextTime({ schedule, timeZone }, next.timeMs);
  if (since === undefined || second.kind === 'Never' || second.timeMs > nowMs) return null;
  return no('Overdue', `No backup has been verified since ${since}, which is more than two schedule periods.`);
}
