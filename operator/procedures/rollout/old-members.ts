/** Finds the members whose release is too old for this operator. */
import { isReleaseTooOld, OLDEST_PEER_RELEASE } from '../../../node/formats/peer-releases.ts';
import { listed, verb } from '../../api/sentence.ts';
import { type ClusterView, hasMembers, type Instance } from '../../view/cluster-view.ts';
import { findProvenTemplate, runsProvenTemplate } from '../../view/proven-template.ts';

/** Why the operator leaves the members alone, and the remedy; null if it supports all of them. */
export function describeOldMembers(view: ClusterView): string | null {
  const old = view.instances.filter((one) => isReleaseTooOld(versionOf(view, one)) && !canBeReverted(view, one));
  if (old.length === 0) return null;
  const names = old.map(({ name }) => name);
  const versions = listed([...new Set(old.map((one) => versionOf(view, one)))]);
  const remedy = hasMembers(view)
    ? `upgrade the cluster with operator ${OLDEST_PEER_RELEASE} first, or set spec.replicas to 0, wait until the pods ` +
      'are gone, and raise it again with a newer image'
    : 'set spec.image to a newer image';
  return `${listed(names)} ${verb(names, 'runs', 'run')} version ${versions}, but this operator requires ${OLDEST_PEER_RELEASE} or later: ${remedy}`;
}

/** While no member responds, the last known versions count. Otherwise a repair would give old members a new image. */
function versionOf({ instances, status }: ClusterView, { name, pod, reported }: Instance): string {
  if (pod === null || instances.some((one) => one.reported !== null)) return reported?.version ?? '';
  return status.members?.find((member) => member.name === name)?.version ?? '';
}

/** A supported cluster whose spec names an old image by mistake must still return to its proven template. */
function canBeReverted(view: ClusterView, instance: Instance): boolean {
  return findProvenTemplate(view, instance.set) !== null && !runsProvenTemplate(view, instance);
}
