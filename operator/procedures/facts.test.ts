import { decisionOf } from '../observe/testing/healthy.ts';
import type { ClusterView } from '../view/cluster-view.ts';
import { factsOf } from './facts.ts';
import { testViews } from './testing/rule-cases.ts';

const outdatedByNewImage = (view: ClusterView) =>
  factsOf(view, decisionOf(), { ...view.status, image: 'new' }, []).outdated;

testViews(outdatedByNewImage, {
  'a new image makes every pod outdated at once, unless the pod is terminating': [
    { changes: { 'db-1': { pod: null }, 'db-2': { pod: { deletionDueMs: 0 } } } },
    ['db-0'],
  ],
});
