/** Incidents as series with one sample per minute, and all member alerts that fire in their course. */

type Series = Readonly<Record<string, string>>;

export type Timeline = {
  readonly incident: string;
  /** Labeled names and values, in promtool's format. */
  readonly series: Series;
  readonly firingByMinute: Readonly<Record<number, readonly string[]>>;
};

/** The series of one member. A metric may have more labels, as in `name,label="value"`. */
function member(pod: string, valuesByMetric: Series): Series {
  const labels = `namespace="shop",quorate_dev_cluster="db",pod="${pod}"`;
  return Object.fromEntries(
    Object.entries(valuesByMetric).map(([metric, values]) => {
      const [name, ...more] = metric.split(',');
      return [`${name}{${[labels, ...more].join(',')}}`, values];
    }),
  );
}

const healthy = { up: '1x40', quorate_leader_known: '1x40' };
/** `1x2` is three samples, so the member is first down at minute 3. */
const diesAt = (minute: number): Series => ({
  up: `1x${minute - 1} 0x40`,
  quorate_leader_known: `1x${minute - 1} stale`,
});
const removedAt = (minute: number): Series => ({
  up: `1x${minute - 1} stale`,
  quorate_leader_known: `1x${minute - 1} stale`,
});

export const timelines: readonly Timeline[] = [
  {
    incident: 'a follower dies',
    series: {
      ...member('m1', {
        ...healthy,
        quorate_quorum_critical: '0x2 1x40',
        'quorate_cluster_members,role="Voter"': '3x40',
        'quorate_peer_connected,peer="3"': '1x2 0x40',
      }),
      ...member('m2', healthy),
      ...member('m3', diesAt(3)),
    },
    firingByMinute: { 7: [], 8: ['QuorateMemberDown', 'QuoratePeerUnreachable', 'QuorateQuorumAtRisk'] },
  },
  {
    incident: 'quorum is lost, the last member dies, and the members return one by one',
    series: {
      ...member('m1', { up: '1x9 0x9 1x20', quorate_leader_known: '1x2 0x6 stale _x9 0 0 1x20' }),
      ...member('m2', { up: '1x2 0x18 1x20', quorate_leader_known: '1x2 stale _x18 1x20' }),
      ...member('m3', { up: '1x2 0x18 1x20', quorate_leader_known: '1x2 stale _x18 1x20' }),
    },
    firingByMinute: {
      3: [],
      4: ['QuorateNoLeader'],
      ...Object.fromEntries([9, 10, 11, 19, 20, 21].map((at) => [at, ['QuorateNoLeader', 'QuorateMemberDown']])),
      22: [],
    },
  },
  {
    incident: 'all members die at once',
    series: { ...member('m1', diesAt(3)), ...member('m2', diesAt(3)), ...member('m3', diesAt(3)) },
    firingByMinute: { 3: [], 4: ['QuorateNoLeader'], 30: ['QuorateNoLeader', 'QuorateMemberDown'] },
  },
  {
    incident: 'the cluster hibernates, and its pods take a minute to disappear',
    series: {
      ...member('m1', { up: '1x2 0 stale', quorate_leader_known: '1x2 stale' }),
      ...member('m2', removedAt(3)),
      ...member('m3', removedAt(3)),
    },
    firingByMinute: { 3: [], 4: [], 5: [], 30: [] },
  },
  {
    incident: 'one member grows to three, and the new pods start slowly',
    series: { ...member('m1', healthy), ...member('m2', { up: '0x3 1x30' }), ...member('m3', { up: '0x3 1x30' }) },
    firingByMinute: { 2: [], 3: [], 10: [] },
  },
  {
    incident: 'three members shrink to one, and Prometheus keeps the old targets',
    series: { ...member('m1', healthy), ...member('m2', diesAt(3)), ...member('m3', diesAt(3)) },
    firingByMinute: { 5: [], 30: ['QuorateMemberDown'] },
  },
  {
    incident: 'a member stalls once for 20 s',
    series: member('m1', { ...healthy, quorate_event_loop_delay_max_seconds: '0x2 20 0x40' }),
    firingByMinute: { 3: [], 7: [], 13: [], 14: [] },
  },
  {
    incident: 'a member stalls for 2 s every minute, which leaves its p99 low',
    series: member('m1', {
      ...healthy,
      quorate_event_loop_delay_max_seconds: '0x2 2x40',
    }),
    firingByMinute: { 12: [], 13: ['QuorateEventLoopLagging'] },
  },
];
