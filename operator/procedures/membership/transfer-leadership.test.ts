import { peerOf, podOf } from '../../observe/testing/healthy.ts';
import { testRule } from '../testing/rule-cases.ts';
import { transferLeadership } from './transfer-leadership.ts';

const to = (name: string) => `TransferLeader db-0: it restarts; leadership is transferred to ${name} first`;
const outdated = { pod: { templateHash: 'old' } };
const cordoned = { pod: { node: { ...podOf(1).node!, isCordoned: true } } };
type Progress = Partial<ReturnType<typeof peerOf>>;
const progress = (first: Progress, second: Progress = {}) => ({
  reports: {
    peers: [
      { ...peerOf(2), ...first },
      { ...peerOf(3), ...second },
    ],
  },
});

testRule((view) => transferLeadership(view, view.leader!, 'it restarts'), {
  'neither a learner nor an unhealthy voter takes over': [
    { voters: 2, learners: ['db-2'], changes: { 'db-1': { reports: null } } },
    'db-0 is the leader, and no other voter can take over',
  ],
  'an outdated voter takes over before one that is being removed': [
    { spec: { replicas: 2 }, changes: { 'db-1': outdated } },
    to('db-1'),
  ],
  'a voter on a cordoned node takes over before an outdated one': [
    { changes: { 'db-1': outdated, 'db-2': cordoned } },
    to('db-2'),
  ],
  'a voter on a schedulable node takes over even with a shorter log': [
    { changes: { 'db-0': progress({}, { match: 8 }), 'db-1': cordoned } },
    to('db-2'),
  ],
  'the voter with the longest log takes over even if it is distant': [
    { changes: { 'db-0': progress({ match: 8 }, { round_trip_ms: 50 }) } },
    to('db-2'),
  ],
  'the nearest voter takes over if the logs are equal': [
    { changes: { 'db-0': progress({ round_trip_ms: 50 }) } },
    to('db-2'),
  ],
  'a voter at an unknown distance counts as distant': [
    { changes: { 'db-0': progress({ round_trip_ms: null }) } },
    to('db-2'),
  ],
});
