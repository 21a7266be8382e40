/** Makes a cluster on restored volumes skip the revisions that its clients may have seen before the restore. */
import { RAISE_REVISION_FORMAT } from '../../../node/formats/data-formats.ts';
import { listed } from '../../api/sentence.ts';
import { type ConfiguredView, reportOfLeader } from '../../view/cluster-view.ts';
import { action, consequence, type Rule, skip } from '../rule.ts';
import { pendingRevision } from './restored-volumes.ts';

export const raiseRevision: Rule<ConfiguredView> = (view) => {
  const revision = pendingRevision(view);
  if (revision === null) return skip;
  // The leader raises the data format only after every member has told it which formats it supports.
  const hasFormat = (reportOfLeader(view.leader)?.cluster_format ?? 0) >= RAISE_REVISION_FORMAT;
  const absent = view.instances
    .filter(({ member, isMember, status }) => member !== null && !(isMember && status?.state === 'Member'))
    .map(({ name }) => name);
  if (!hasFormat && absent.length > 0)
    return consequence(`the revision of the restored volumes cannot be raised without ${listed(absent)}`);
  return action(
    { kind: 'RaiseRevision', revision },
    view.cluster.metadata.name,
    'the volumes were restored from copies, so clients may have seen later revisions',
  );
};
