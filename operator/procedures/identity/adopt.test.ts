import { clusterId } from '../../observe/testing/healthy.ts';
import type { ClusterView } from '../../view/cluster-view.ts';
import { assertActs, type Scene, testRule, testViews } from '../testing/rule-cases.ts';
import { adopt } from './adopt.ts';

const unknown = { clusterID: undefined, hasFormed: undefined };
const founding = { cluster_id: clusterId, founders: [] };
const stopped = { pod: null };
const withoutData: Scene = { voters: 1, changes: { 'db-0': { isEmpty: true } } };
const adopted = { clusterID: clusterId, hasFormed: true };
const onlyVolumes: Scene = {
  status: unknown,
  set: null,
  changes: { 'db-0': stopped, 'db-1': stopped, 'db-2': stopped, 'db-read-0': stopped },
};

function recordedIn(view: ClusterView) {
  const { action } = assertActs(adopt(view));
  return action.kind === 'Record' && action.status;
}

testViews(recordedIn, {
  'volumes without pods are adopted as a hibernated cluster': [
    onlyVolumes,
    { ...adopted, hibernation: { replicas: 3, readReplicas: 1 } },
  ],
  'an adoption keeps the recorded sizes of a hibernation': [
    { ...onlyVolumes, status: { ...unknown, hibernation: { replicas: 5, readReplicas: 0 } } },
    adopted,
  ],
  "a read replica's volume alone is not a hibernated cluster": [
    { status: unknown, set: null, voters: 0, changes: { 'db-read-0': stopped } },
    adopted,
  ],
  'a lost bootstrap record is taken from a member': [
    { status: unknown, changes: { 'db-1': { reports: { founding } } } },
    { ...adopted, founding },
  ],
  'the bootstrap record of a former cluster is not adopted': [
    { status: unknown, changes: { 'db-1': { reports: { founding: { ...founding, cluster_id: 'former' } } } } },
    adopted,
  ],
  'an adoption keeps the recorded bootstrap record': [
    { status: { ...unknown, founding }, changes: { 'db-1': { reports: { founding } } } },
    adopted,
  ],
});

testRule(adopt, {
  'a bootstrap record alone does not prove a bootstrap': [{ ...withoutData, status: { ...unknown, founding } }, null],
  'a bootstrapped cluster without data takes its ID from the bootstrap record': [
    { ...withoutData, status: { clusterID: undefined, founding } },
    new RegExp(`^Record db: Bootstrapped cluster ${clusterId}`),
  ],
});
