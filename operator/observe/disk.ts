/**
 * Locates the disk of a volume from its PersistentVolume. The claim is unreliable: it names the node for which the disk
 * was provisioned, even after a network disk has moved.
 */
import type { PersistentVolume } from '../kube/kinds.ts';

export type NodeLabel = { readonly key: string; readonly value: string };

/**
 * Matches labels whose value is unique per node: kubernetes.io/hostname, topology.topolvm.io/node, openebs.io/nodename.
 */
const ownLabel = /\/(?:hostname|node|nodename|nodeid)$/;

/**
 * The label that identifies the node of a local disk; null for a network disk, which can be attached to other nodes.
 */
export function nodeOfDisk({ spec }: PersistentVolume): NodeLabel | null {
  const [term, ...others] = spec?.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const label = term?.matchExpressions?.find(({ key, operator }) => operator === 'In' && ownLabel.test(key));
  const [value, ...more] = label?.values ?? [];
  if (label === undefined || value === undefined || others.length + more.length > 0) return null;
  return { key: label.key, value };
}
