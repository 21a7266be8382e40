import { clusterId } from '../../observe/testing/healthy.ts';
import { type Scene, testFinder } from '../testing/rule-cases.ts';
import { clusterIdConsistent } from './status.ts';

const OTHER = '00000000000000bb';
const other = { pod: null, volume: { clusterId: OTHER } };
const unformed = { hasFormed: false, clusterID: undefined };
const recovering = (formerClusterID: string): Scene => ({
  status: {
    quorumRecovery: {
      nonce: 'n',
      survivors: [],
      lost: [],
      step: 'WipingOthers',
      since: 's',
      clusterID: clusterId,
      formerClusterID,
    },
  },
  changes: { 'db-2': other },
});
const CONSISTENT = `True Consistent: All members hold the data of cluster ${clusterId}.`;
const FOREIGN = `False ForeignData: db-2 (cluster ${OTHER}) does not belong to cluster ${clusterId}.`;

testFinder(clusterIdConsistent, {
  'the volumes of two clusters are listed before an adoption': [
    { status: unformed, voters: 1, changes: { 'db-1': other } },
    `False SeveralClusters: db-0 holds cluster ${clusterId}, db-1 holds cluster ${OTHER}: no pods are started.`,
  ],
  'the volumes of one cluster are no conflict before an adoption': [
    { status: unformed },
    'Unknown NotFormed: The cluster is not bootstrapped yet.',
  ],
  "a stopped member's volume of another cluster is reported": [{ changes: { 'db-2': other } }, FOREIGN],
  "a member's report precedes the mark of its volume": [
    { changes: { 'db-2': { reports: { cluster_id: OTHER } } } },
    FOREIGN,
  ],
  'a retained volume of another cluster is not reported': [
    { changes: { 'db-3': { pod: null, volume: { clusterId: OTHER, isReleased: true } } } },
    CONSISTENT,
  ],
  "the former cluster's data is expected during a quorum recovery": [recovering(OTHER), CONSISTENT],
  "a third cluster's data is reported during a quorum recovery": [recovering('00000000000000cc'), FOREIGN],
});
