/** Reports the result of the members' consistency check: the CORRUPT alarm, with member names instead of IDs. */
import type { ApiCluster } from '../../../client/api/membership.ts';
import type { Comparison, ObservedInstance } from '../types.ts';

/** The member ID that the alarm carries when no majority agrees on the data. */
const UNKNOWN_MEMBER_ID = 0;

/**
 * The result according to the member with the highest applied index. Alarms are raised and disarmed through log
 * entries, which other members may not have applied yet.
 * @param clusterId the cluster ID in the status; if undefined, members of any cluster are considered
 */
export function comparisonOf(
  instances: readonly ObservedInstance[],
  clusterId: string | undefined,
  configuration: ApiCluster | null,
): Comparison {
  const reports = instances.flatMap(({ report }) =>
    report?.kind === 'Responded' &&
    report.status.state === 'Member' &&
    report.status.corrupt_members !== undefined &&
    (clusterId === undefined || report.status.cluster_id === clusterId)
      ? [report.status]
      : [],
  );
  const [newest] = reports.sort((a, b) => (b.applied ?? 0) - (a.applied ?? 0));
  if (newest?.corrupt_members === undefined) return { kind: 'Unknown' };
  const marks = newest.corrupt_members;
  if (marks.length === 0) return { kind: 'Equal' };
  const known = [...(configuration?.members ?? []), ...(newest.members ?? [])];
  const nameOf = (id: number): string => known.find((member) => member.id === id)?.name || `member ${id}`;
  return {
    kind: 'Differs',
    members: marks.filter((id) => id !== UNKNOWN_MEMBER_ID).map(nameOf),
    isDecided: !marks.includes(UNKNOWN_MEMBER_ID),
  };
}
