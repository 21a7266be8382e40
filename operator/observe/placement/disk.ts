/**
 * Locates the disk of a volume from its PersistentVolume. The claim is unreliable: it names the node for which the disk
 * was provisioned, even after a network disk has moved.
 */
import type { Node, PersistentVolume } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { type NodeObject, nodeView } from '../pods/pod-view.ts';
import type { DiskAffinity } from '../types.ts';
import { parseSelector, selects } from './node-constraints.ts';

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

/**
 * Whether the disk is tied to no zone, and all these nodes can use it. A `local` volume must have a node affinity even on
 * a shared file system, where it selects every node.
 */
export function isMovable(disk: PersistentVolume, nodes: readonly Stored<Node>[]): boolean {
  const matches = parseSelector(disk.spec?.nodeAffinity?.required);
  return (
    listConfiningLabels(disk).every((key) => ownLabel.test(key)) &&
    nodes.every(({ metadata }) => matches(metadata.labels ?? {}))
  );
}

/** The node labels whose values confine the disk, such as the zone. */
export function listConfiningLabels({ spec }: PersistentVolume): readonly string[] {
  return (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).flatMap(
    ({ matchExpressions = [], matchFields = [] }) =>
      [...matchExpressions, ...matchFields].filter(({ operator }) => operator !== 'Exists').map(({ key }) => key),
  );
}

/**
 * Whether the Node objects prove that no ready node can attach the disk. A full, tainted or cordoned node can.
 * @param nodes empty if the operator may not read them
 */
export function isStranded({ spec }: PersistentVolume, nodes: readonly Stored<Node>[]): boolean {
  const required = spec?.nodeAffinity?.required;
  if (required === undefined) return false;
  // A label that no node has proves nothing. For example, the scheduler translates the beta zone label of an old disk.
  const isInUse = (key: string): boolean => nodes.some(({ metadata }) => metadata.labels?.[key] !== undefined);
  const isUnderstood = required.nodeSelectorTerms.every(
    ({ matchExpressions = [], matchFields = [] }) =>
      matchFields.length === 0 && matchExpressions.every(({ key, operator }) => operator === 'In' && isInUse(key)),
  );
  const candidates = nodes.filter(({ metadata }) => selects(required, metadata.labels ?? {}));
  return isUnderstood && !candidates.some((node) => nodeView(node.metadata.name, node).isReady);
}

/**
 * The disk's node affinity, if it selects the node that uses the disk. Otherwise it would mean something else on a pod,
 * because the scheduler translates the beta zone label only for disks.
 */
export function findDiskAffinity({ spec }: PersistentVolume, node: NodeObject): DiskAffinity | undefined {
  const required = spec?.nodeAffinity?.required;
  if (node === 'Absent' || node === 'NotKnown') return undefined;
  return selects(required, node.metadata.labels ?? {}) ? required : undefined;
}
