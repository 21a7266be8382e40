import { type ClusterView, instanceNamed } from '../../view/cluster-view.ts';
import { type Scene, testViews, type VolumeChange } from '../testing/rule-cases.ts';
import { memberCapacities, newMemberSize, wantedSizeIn } from './volume-size.ts';

const spec = { storage: { size: '1Gi' } };
const having = (gibibytes: number) => ({ volume: { capacityBytes: gibibytes * 2 ** 30 } });
const joining = (volume: VolumeChange): Scene => ({
  spec,
  voters: 2,
  changes: { 'db-0': having(4), 'db-1': having(3), 'db-2': { isEmpty: true, volume } },
});
const largerThanThird: Scene = { spec, changes: { 'db-0': having(4), 'db-1': having(3), 'db-2': having(2) } };

testViews((view) => wantedSizeIn(view, instanceNamed(view, 'db-2')!), {
  "a new member's volume expands to the smallest of the members' volumes": [joining({}), '3Gi'],
  "a new member's volume that cannot expand needs only the size in the spec": [joining({ canExpand: false }), '1Gi'],
  "a member's volume does not follow the external expansion of others": [largerThanThird, '1Gi'],
});

const successorSize = (view: ClusterView) => newMemberSize(view, 'db-2', memberCapacities(view));

testViews(successorSize, {
  "a successor's size ignores the volume of its predecessor": [largerThanThird, '3Gi'],
  "a successor's size ignores a member whose claim is not visible": [
    { spec, changes: { 'db-0': having(4), 'db-1': { volume: null } } },
    '4Gi',
  ],
});
