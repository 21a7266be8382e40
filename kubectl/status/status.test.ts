import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { ApiStatus } from '../../client/api/status.ts';
import type { MemberStatus } from '../../operator/api/types.ts';
import { decide } from '../../operator/decide/decide.ts';
import { classifyUnschedulable } from '../../operator/observe/pods/pod-causes.ts';
import {
  clusterOf,
  ledInstances,
  memberOf,
  peerOf,
  reportedStatusOf,
  settledOf,
  startMs,
} from '../../operator/observe/testing/healthy.ts';
import type { Observed, ObservedInstance, PodView, VolumeView } from '../../operator/observe/types.ts';
import { statusOf } from '../../operator/status/status-of.ts';
import { viewOf } from '../../operator/view/cluster-view.ts';
import { formatAge, parseSeconds } from '../duration.ts';
import { clusterLines } from './cluster-lines.ts';
import { memberTable, memberViews, outsideViews } from './member-table.ts';

/**
 * An observation after several reconciliations, either of a rollout whose last pod cannot pull its image or of a
 * healthy cluster.
 */
function seen(isImageAvailable: boolean): Observed {
  const [leader, follower, last] = ledInstances() as [ObservedInstance, ObservedInstance, ObservedInstance];
  const starting = {
    isReady: false,
    phase: 'Pending',
    waitingReason: 'ImagePullBackOff',
    templateHash: 'next',
  } as const;
  const broken = { ...last.pod!, ...starting };
  const instances = isImageAvailable
    ? [leader, follower, last]
    : [leader, follower, { ...last, pod: broken, report: null }];
  const hash = isImageAvailable ? 'now' : 'next';
  const { sets, ...settled } = settledOf({}, {}, { instances, templateHashes: { Voters: hash, Readers: hash } });
  let observed: Observed = { ...settled, sets: { ...sets, Voters: { ...sets.Voters!, templateHash: hash } } };
  for (const minutes of [0, 1, 4]) {
    observed = { ...observed, nowMs: startMs + minutes * 60_000 };
    const view = viewOf(observed);
    const status = statusOf(view, decide(view), view.status);
    observed = { ...observed, cluster: { ...observed.cluster, status } };
  }
  return observed;
}

test('the status of a healthy cluster is one line', () => {
  assert.deepEqual(clusterLines(seen(true).cluster, startMs), [
    'db: ready. 3 of 3 voters are ready, and the cluster matches its spec.',
  ]);
});

test('the status shows the cause first, as documented', () => {
  const { cluster, instances, nowMs } = seen(false);
  const reports = new Map(
    instances.flatMap(({ name, report }) => {
      if (report?.kind !== 'Responded') return [];
      return [[name, { ...report, status: { ...report.status, commit: 9, applied: 9 } }] as const];
    }),
  );
  const table = memberTable(memberViews(cluster.status.members ?? [], reports, nowMs));
  const printed = [...clusterLines(cluster, nowMs), '', ...table].map((line) => `${line}\n`).join('');
  const page = readFileSync(new URL('../../docs/kubernetes/kubectl-plugin.md', import.meta.url), 'utf8');
  assert.equal(/^\$ kubectl quorate status\n([\s\S]*?)^```/m.exec(page)?.[1], printed);
  assert.match(printed, /^db: not ready, pod db-2 cannot pull image quorate:1\.0\.0: ImagePullBackOff\n/);
});

/** The lines for a cluster whose three pods have had this problem for some minutes. */
function linesWith(
  problem: Partial<PodView>,
  volume: Partial<VolumeView>,
  hasFormed: boolean,
  minutes: number,
): string[] {
  const healthy = seen(true);
  const instances = healthy.instances.map((instance) => ({
    ...instance,
    pod: { ...instance.pod!, isReady: false, ...problem },
    volume: { ...instance.volume!, ...volume },
    report: null,
  }));
  const { image, target } = healthy.cluster.status;
  const cluster = hasFormed ? healthy.cluster : { ...healthy.cluster, status: { image: image!, target: target! } };
  let observed: Observed = { ...healthy, cluster, instances, configuration: null, comparison: { kind: 'Unknown' } };
  for (const nowMs of [healthy.nowMs, healthy.nowMs + minutes * 60_000]) {
    const view = viewOf({ ...observed, nowMs });
    observed = { ...view.observed, cluster: { ...cluster, status: statusOf(view, decide(view), view.status) } };
  }
  return clusterLines(observed.cluster, observed.nowMs);
}

test('a cluster is reported as open only while it is', () => {
  const isMentioned = (observed: Observed, reports: Partial<ApiStatus>) => {
    const instances = observed.instances.map((instance) =>
      instance.report?.kind === 'Responded'
        ? { ...instance, report: { ...instance.report, status: { ...instance.report.status, ...reports } } }
        : instance,
    );
    const view = viewOf({ ...observed, instances, access: { ...observed.access, policies: null } });
    const status = statusOf(view, decide(view), view.status);
    return clusterLines({ ...observed.cluster, status }, observed.nowMs).some((line) => /has full access/.test(line));
  };
  assert.equal(isMentioned(seen(true), { auth_enabled: false }), true);
  assert.equal(isMentioned(seen(true), { auth_enabled: true }), false);
});

test('the status of a cluster that is forming or down omits what follows from that', () => {
  const blank = { phase: 'Pending', isBlank: true, incarnation: null, clusterId: null, memberId: null } as const;
  const volume = { ...blank, storageClass: { name: 'standrad', isMissing: true } };
  const unscheduled = { phase: 'Pending', node: null, unschedulable: classifyUnschedulable('unbound claims') } as const;
  const crashing = { waitingReason: 'CrashLoopBackOff', exitMessage: 'no space left' };
  const forming = linesWith(unscheduled, volume, false, 20);
  assert.match(forming.splice(2, 1)[0]!, /^blocked {2}StorageClass standrad does not exist: /);
  assert.deepEqual(forming, [
    'db: not ready, waiting for all initial members',
    'state    Forming. The cluster is bootstrapping. (for 20m)',
    'also     No progress for 600 seconds. (Progressing=False)',
  ]);
  const down = linesWith(crashing, {}, true, 2).slice(1);
  assert.match(down[0]!, /^state {4}NoQuorum. Quorum requires 2 of 3 voters, but .* are not ready. \(for 2m\)$/);
  assert.ok(down.includes('blocked  container member of pod db-0 exits: no space left'));
  assert.deepEqual(
    down.filter((line) => line.startsWith('also')),
    [],
  );
});

test('a broken member is reported once in any wording, but blocked work is never omitted', () => {
  const { cluster } = seen(true);
  const since = new Date(startMs).toISOString();
  const isPrinted = (message: string): boolean => {
    const base = cluster.status.conditions![0]!;
    const status: typeof cluster.status = {
      plan: { action: 'Wait', subject: '', reason: 'db-1 is down', blockers: [], since },
      members: [{ name: 'db-1', role: 'Follower', ready: false }],
      conditions: [
        { ...base, type: 'Ready', status: 'False' },
        { ...base, type: 'Degraded', status: 'True', reason: 'MembersBroken', message },
      ],
    };
    return clusterLines({ ...cluster, status }, startMs).some((line) => line.includes(message));
  };
  assert.equal(isPrinted('db-1 is broken.'), false);
  assert.equal(isPrinted('db-1 is broken. Service db is refused.'), true);
});

test('the status says when it is older than the spec, and suggests checking the operator when it is missing', () => {
  const { cluster } = seen(true);
  const changed = { ...cluster, metadata: { ...cluster.metadata, generation: 2 } };
  assert.match(clusterLines(changed, startMs)[1]!, /has not observed the latest spec change/);
  assert.match(
    clusterLines({ ...clusterOf(), status: {} }, startMs)[0]!,
    /no operator has reconciled this cluster yet/,
  );
});

test("the table shows each member's role, term and lag, and the operator's view of an unresponsive member", () => {
  const members: MemberStatus[] = [
    { name: 'db-0', role: 'Follower', ready: true, node: 'node-0' },
    { name: 'db-1', role: 'Follower', ready: false, reason: 'Unreachable', lostSince: new Date(startMs).toISOString() },
  ];
  const status = reportedStatusOf(0, { commit: 10, applied: 7 });
  const reports = new Map([
    ['db-0', { kind: 'Responded', status } as const],
    ['db-1', { kind: 'Unreachable', error: 'refused' } as const],
  ]);
  const views = memberViews(members, reports, startMs + 600_000);
  assert.deepEqual(memberTable(views), [
    'MEMBER  ROLE      TERM  LAG  VERSION  NODE    STATE',
    'db-0    Leader       3    3  1.0.0    node-0  ready',
    'db-1    Follower     -    -  -        -       Unreachable for 10m',
  ]);
});

test('members that the operator does not manage are listed with their lag, as documented', () => {
  const status = reportedStatusOf(0, {
    commit: 21,
    applied: 21,
    last_index: 21,
    members: [memberOf(0), memberOf(7, { name: 'eu', role: 'Learner' })],
    peers: [peerOf(8)],
  });
  const tableOf = (reported: ApiStatus): string => {
    const reports = new Map([['db-0', { kind: 'Responded', status: reported } as const]]);
    const members: MemberStatus[] = [{ name: 'db-0', role: 'Leader', ready: true, node: 'node-0' }];
    const views = [...memberViews(members, reports, startMs), ...outsideViews('db', reports)];
    return memberTable(views)
      .map((line) => `${line}\n`)
      .join('');
  };
  const page = readFileSync(new URL('../../docs/guides/remote-learners.md', import.meta.url), 'utf8');
  assert.equal(/^```\n(MEMBER [\s\S]*?)^```/m.exec(page)?.[1], tableOf(status));
  assert.match(tableOf({ ...status, peers: [{ ...peerOf(8), last_contact_ms: null }] }), /^eu .* outside, and away$/m);
});

test('the lag of an external member is unknown until the leader has reached it', () => {
  const members = [memberOf(0), memberOf(7, { name: 'eu', role: 'Learner' })];
  const cases = [
    ['Probe', 0, null],
    ['Probe', 8990, 10],
    ['Snapshot', 0, 9000],
  ] as const;
  for (const [state, match, lag] of cases) {
    const status = reportedStatusOf(0, { last_index: 9000, members, peers: [{ ...peerOf(8), state, match }] });
    const reports = new Map([['db-0', { kind: 'Responded', status } as const]]);
    assert.equal(outsideViews('db', reports)[0]?.lag, lag, `${state} at ${match}`);
  }
});

test('durations use the format of kubectl', () => {
  assert.deepEqual([5_000, 119_000, 120_000, 7_200_000, 200_000_000].map(formatAge), ['5s', '119s', '2m', '2h', '2d']);
  assert.deepEqual(['90s', '10m', '1h30m', '0.5s'].map(parseSeconds), [90, 600, 5400, 1]);
  assert.throws(() => parseSeconds('soon'), /must be a duration/);
});
