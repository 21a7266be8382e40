import { startMs } from '../../observe/testing/healthy.ts';
import type { PodWarning } from '../../observe/types.ts';
import { isoTime } from '../../view/cluster-view.ts';
import { type InstanceChange, type Scene, testFinder } from '../testing/rule-cases.ts';
import { brokenMembers, dataConsistent, pendingSuccessor } from './status.ts';

const REPLACED_MS = startMs - 600_000;

/** The member db-2 was removed ten minutes ago, and its new pod has not started. */
function successor({ pod = {}, ...change }: InstanceChange, replacedMs = REPLACED_MS): Scene {
  return {
    voters: 2,
    status: { replacements: [{ name: 'db-2', at: isoTime(replacedMs) }] },
    changes: {
      'db-2': {
        isEmpty: true,
        reports: null,
        pod: pod && { phase: 'Pending', createdMs: REPLACED_MS, ...pod },
        ...change,
      },
    },
  };
}

const unbound: InstanceChange = { volume: { phase: 'Pending' } };
const warned = (cause: PodWarning['cause'], forMs = 60_000) =>
  successor({ warning: { cause, message: 'no disk', sinceMs: startMs - forMs, lastMs: startMs } });
const PENDING = 'True ReplacementPending: The replacement of db-2 cannot start:';
const NO_DISK = `${PENDING} pod db-2 cannot start: no disk.`;

testFinder(pendingSuccessor, {
  'a successor with an unbound claim is reported': [successor(unbound), `${PENDING} claim data-db-2 is not bound.`],
  'an unschedulable successor is reported': [
    successor({ volume: null, pod: { node: null, unschedulable: { causes: [], message: 'no node' } } }),
    `${PENDING} pod db-2 cannot be scheduled: no node.`,
  ],
  'a successor whose disk does not attach is reported': [warned('DiskAttach'), NO_DISK],
  'a successor whose disk does not mount is reported': [warned('DiskMount'), NO_DISK],
  'a successor whose storage driver fails is reported': [warned('StorageDriver'), NO_DISK],
  'a brief mount failure of a successor is not reported': [warned('DiskMount', 59_000), null],
  'a warning that does not concern the disk of a successor is not reported': [warned('Unknown'), null],
  'a successor that is only slow is not reported': [successor({}), null],
  'a successor whose claim is not visible yet is not reported': [successor({ volume: null }), null],
  'a successor without a pod is not reported': [successor({ ...unbound, pod: null }), null],
  'a successor with a new pod gets a minute': [successor({ ...unbound, pod: { createdMs: startMs - 59_000 } }), null],
  'a successor gets a minute after the replacement began': [successor(unbound, startMs - 59_000), null],
  'a claim that is created an hour after a replacement is no successor': [
    successor({ volume: { phase: 'Pending', createdMs: REPLACED_MS + 1 } }, REPLACED_MS + 1 - 3_600_000),
    null,
  ],
  'a successor that the spec no longer needs is not reported': [{ ...successor(unbound), spec: { replicas: 2 } }, null],
  'a member that was not removed yet has no successor': [{ ...successor(unbound), voters: 3 }, null],
  'no successor is reported while the membership is unknown': [
    { ...successor(unbound), observed: { configuration: null } },
    null,
  ],
  'the replacement of another member has no successor here': [
    { ...successor(unbound), status: { replacements: [{ name: 'db-1', at: isoTime(REPLACED_MS) }] } },
    null,
  ],
});

const down = (forMs: number, reason?: string): Scene => ({
  status: { members: [{ name: 'db-2', role: 'Follower', ready: false, reason, lostSince: isoTime(startMs - forMs) }] },
  changes: { 'db-2': { pod: null } },
});
const broken = (reason: string) => `True MembersBroken: db-2 (${reason}) is not participating.`;

testFinder(brokenMembers, {
  'a restarting member is not broken': [down(59_000), null],
  'a member is broken after a minute': [down(60_000), broken('Lost')],
});
for (const reason of [
  'Damaged',
  'NotAMember',
  'Removed',
  'ForeignCluster',
  'NewerFormat',
  'CrashLoopBackOff',
  'ImagePullBackOff',
  'ErrImageNeverPull',
  'InvalidImageName',
  'CreateContainerConfigError',
  'CreateContainerError',
])
  testFinder(brokenMembers, {
    [`a member with the reason ${reason} is broken immediately`]: [down(0, reason), broken(reason)],
  });

testFinder(dataConsistent, {
  'the last known mismatch is reported while no member responds': [
    {
      status: { dataMismatch: { members: ['db-1', 'db-2'], isDecided: true, since: 's' } },
      observed: { comparison: { kind: 'Unknown' } },
    },
    /^False MembersDiffer: .* Copy their volumes, then replace the members by deleting pvc\/data-db-1 and pod\/db-1 and pvc\/data-db-2 and pod\/db-2 /,
  ],
});
