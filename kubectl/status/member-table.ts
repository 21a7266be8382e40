/**
 * The member table of one RaftCluster. It shows the status that each member reports. For a member that does not
 * respond, it shows the operator's information from the RaftCluster status.
 */
import { type Cell, renderTable } from '../../cli/terminal/table.ts';
import type { ApiStatus } from '../../client/api/status.ts';
import { parsePodName } from '../../operator/api/names.ts';
import type { MemberStatus } from '../../operator/api/types.ts';
import type { MemberReport } from '../../operator/observe/types.ts';
import { formatAge } from '../duration.ts';

export type MemberView = {
  readonly name: string;
  readonly role: string;
  readonly term: number | null;
  /** The number of log entries that the member has yet to receive or apply, or null if unknown. */
  readonly lag: number | null;
  readonly version: string | null;
  readonly node: string | null;
  /** `ready`, or the reason why the member is not ready. */
  readonly state: string;
};

/**
 * @param reports the members' responses by name; a member without an entry was not queried
 * @param isStatusOld true if no operator is running to update the status; only the members' reports are then used
 */
export function memberViews(
  members: readonly MemberStatus[],
  reports: ReadonlyMap<string, MemberReport>,
  nowMs: number,
  isStatusOld = false,
): MemberView[] {
  const newest = Math.max(0, ...[...reports.values()].map((report) => lastIndexOf(report)));
  return members.map((member) => {
    const report = reports.get(member.name);
    const reported = report?.kind === 'Responded' ? report.status : null;
    return {
      name: member.name,
      role: (reported?.state === 'Member' ? reported.role : undefined) ?? member.role,
      term: reported?.term ?? null,
      lag: reported?.applied === undefined ? null : Math.max(0, newest - reported.applied),
      version: reported?.version ?? member.version ?? null,
      node: member.node ?? null,
      state: isStatusOld && report !== undefined ? presentState(report) : stateOf(member, report, nowMs),
    };
  });
}

/** A member that the operator does not manage is shown as away after this long without contact with the leader. */
const UNREACHABLE_AFTER_MS = 10_000;

/**
 * The members that the operator did not create, such as a learner in another region. The plugin cannot query them, so
 * it takes their progress from the leader.
 * @param cluster the name of the RaftCluster
 */
export function outsideViews(cluster: string, reports: ReadonlyMap<string, MemberReport>): MemberView[] {
  const leader = [...reports.values()]
    .flatMap((report) => (report.kind === 'Responded' ? [report.status] : []))
    .find(({ state, role }) => state === 'Member' && role === 'Leader');
  const { members = [], peers = [], last_index: lastIndex = 0 } = leader ?? {};
  return members
    .filter(({ name }) => parsePodName(cluster, name) === null)
    .map(({ id, name, role }) => {
      const peer = peers.find((one) => one.id === id);
      const silentMs = peer?.last_contact_ms ?? Number.POSITIVE_INFINITY;
      // A new leader knows no position until the member responds.
      const isLagUnknown = peer === undefined || (peer.match === 0 && peer.state === 'Probe');
      return {
        name,
        role,
        term: null,
        lag: isLagUnknown ? null : Math.max(0, lastIndex - peer.match),
        version: null,
        node: null,
        state: silentMs < UNREACHABLE_AFTER_MS ? 'outside' : 'outside, and away',
      };
    });
}

export function memberTable(views: readonly MemberView[]): string[] {
  const headers = ['MEMBER', 'ROLE', 'TERM', 'LAG', 'VERSION', 'NODE', 'STATE'];
  const rows = views.map(({ name, role, term, lag, version, node, state }): Cell[] => [
    name,
    role,
    term,
    lag,
    version,
    node,
    state,
  ]);
  return renderTable(headers, rows);
}

function lastIndexOf(report: MemberReport): number {
  return report.kind === 'Responded' ? (report.status.commit ?? 0) : 0;
}

function stateOf({ ready, reason, lostSince }: MemberStatus, report: MemberReport | undefined, nowMs: number): string {
  const since = lostSince === undefined ? '' : ` for ${formatAge(nowMs - Date.parse(lostSince))}`;
  if (report?.kind === 'Responded' && report.status.state === 'Parked') return parked(report.status);
  if (ready) return report?.kind === 'Unreachable' ? `ready, but does not answer: ${report.error}` : 'ready';
  if (report?.kind === 'Unreachable' && report.isOpening === true) return `opens its data${since}`;
  return `${reason ?? 'not ready'}${since}`;
}

/** The state according to the member's own report. */
function presentState(report: MemberReport): string {
  if (report.kind === 'Unreachable') return report.isOpening ? 'opens its data' : `does not answer: ${report.error}`;
  const { status } = report;
  if (status.state === 'Parked') return parked(status);
  if (status.state !== 'Member') return status.state;
  return (status.leader ?? 0) === 0 ? 'knows no leader' : 'ready';
}

function parked({ reason, message }: ApiStatus): string {
  return `parked: ${reason ?? 'unknown'}${message === undefined ? '' : `, ${message}`}`;
}
