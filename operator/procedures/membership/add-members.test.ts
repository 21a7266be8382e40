import { type InstanceChange, type Scene, testRule } from '../testing/rule-cases.ts';
import { addMembers } from './add-members.ts';

const empty = { isEmpty: true };
const added = (name: string) => `AddLearner ${name}: the pod is empty and the spec requires another member`;
const fourth = (change: InstanceChange): Scene => ({ spec: { replicas: 5 }, changes: { 'db-3': change } });
const afterReader = (change: InstanceChange): Scene => ({
  spec: { readReplicas: 2 },
  learners: ['db-read-0'],
  changes: { 'db-read-0': change, 'db-read-1': empty },
});
const localDisk = (isNodeGone: boolean): InstanceChange => ({
  reports: null,
  volume: { disk: { kind: 'InNode', node: 'n', isNodeGone } },
});

testRule(addMembers, {
  'an empty member is added as a learner': [fourth(empty), added('db-3')],
  'an empty member is not added before its volume is marked': [
    fourth({ ...empty, volume: { incarnation: null } }),
    null,
  ],
  'an empty member beyond the target size is not added': [{ changes: { 'db-3': empty } }, null],
  'the next voter waits for the promotion of the previous one': [
    { spec: { replicas: 5 }, learners: ['db-3'], changes: { 'db-4': empty } },
    null,
  ],
  'a single voter gets a second learner': [
    { voters: 1, learners: ['db-1'], changes: { 'db-2': empty } },
    added('db-2'),
  ],
  'a single voter gets no third learner': [
    { spec: { replicas: 5 }, voters: 1, learners: ['db-1', 'db-2'], changes: { 'db-3': empty } },
    null,
  ],
  'a read replica waits for a pending voter': [
    { spec: { readReplicas: 1 }, voters: 2, learners: ['db-2'], changes: { 'db-read-0': empty } },
    null,
  ],
  'a read replica is added after the previous one has joined': [afterReader({}), added('db-read-1')],
  'a joining read replica delays the next one': [afterReader({ reports: { state: 'Joining' } }), null],
  'an unresponsive read replica does not delay the next one': [afterReader({ reports: null }), added('db-read-1')],
  'a read replica that lost its data does not delay the next one': [
    afterReader({ ...empty, reports: { incarnation: 'new' } }),
    added('db-read-1'),
  ],
  'the plan names a terminating volume that delays a join': [
    fourth({ ...empty, reports: null, volume: { isTerminating: true } }),
    'db-3 joins after volume data-db-3 is deleted',
  ],
  'the plan says why a new member is parked': [
    fourth({ reports: { state: 'Parked', reason: 'Damaged' } }),
    'db-3 cannot join: its state is Parked (Damaged)',
  ],
  'the plan names the state of a new member that has data': [fourth({}), 'db-3 cannot join: its state is Member'],
  "the plan names the lost node of a new member's disk": [
    fourth(localDisk(true)),
    /^node n, which has the disk of db-3, is gone: fix the cause/,
  ],
  'the plan does not blame the node of a local disk that exists': [
    fourth(localDisk(false)),
    'db-3 is not responding yet',
  ],
  'the plan names a new member that has neither pod nor volume': [
    fourth({ pod: null, volume: null }),
    /^pod db-3 does not exist yet/,
  ],
});
