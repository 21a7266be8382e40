/** Compares the objects of two simulated clusters, without the parts that depend on history or chance. */
import { X509Certificate } from 'node:crypto';
import { annotations } from '../../../../operator/api/names.ts';
import { raftClusterKind } from '../../../../operator/observe/cluster-kind.ts';
import { type AdminStage, namespaceObjects } from '../administrator/stage.ts';
import { USER_SECRET } from '../certificates.ts';
import { type Fields, isFields, type Live } from '../object-store.ts';

const incidentalKeys: ReadonlySet<string> = new Set([
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'status',
  'nodeName',
  'volumeName',
  'volume-uid',
  annotations.appliedHash,
  annotations.claimUid,
  annotations.clusterId,
  annotations.incarnation,
  annotations.memberId,
]);

/** The objects that exist because of the RaftCluster, by kind and name. */
export function comparableObjects(stage: AdminStage): Fields {
  return Object.fromEntries(
    namespaceObjects(stage)
      .filter(({ kind, metadata }) => kind !== raftClusterKind.kind && !metadata.name.startsWith(USER_SECRET))
      .map((object) => [`${object.kind}/${object.metadata.name}`, withoutRandomData(withoutInitialSpread(object))]),
  );
}

/** Only the first pod of an initial voter has this constraint. The StatefulSet must have lost it. */
function withoutInitialSpread(object: Live): Live {
  if (object.kind !== 'Pod') return object;
  const spec = object['spec'] as { topologySpreadConstraints?: Fields[] };
  const lasting = spec.topologySpreadConstraints?.filter((rule) => rule['nodeTaintsPolicy'] === undefined);
  return { ...object, spec: { ...spec, topologySpreadConstraints: lasting } };
}

/** Reduces a Secret's random data to its key names and its certificate's host names. */
function withoutRandomData(object: Live): Fields {
  if (object.kind !== 'Secret') return object;
  const data = (object['data'] ?? object['stringData']) as Record<string, string>;
  const pem = data['tls.crt'];
  return {
    ...object,
    stringData: undefined,
    data: Object.keys(data),
    hosts: pem && new X509Certificate(atob(pem)).subjectAltName,
  };
}

export type Difference = { readonly path: string; readonly actual: unknown; readonly expected: unknown };

export function findDifferences(actual: unknown, expected: unknown, path = ''): Difference[] {
  const [left, right] = [listChildren(actual), listChildren(expected)];
  // The API server does not store empty maps and lists.
  if ((left?.size === 0 && expected === undefined) || (right?.size === 0 && actual === undefined)) return [];
  if (left === null || right === null) return actual === expected ? [] : [{ path, actual, expected }];
  return [...new Set([...left.keys(), ...right.keys()])]
    .filter((key) => !incidentalKeys.has(key))
    .flatMap((key) => findDifferences(left.get(key), right.get(key), path === '' ? key : `${path}.${key}`));
}

/** A list entry is identified by its name if it has one. Null for a scalar. */
function listChildren(value: unknown): Map<string, unknown> | null {
  if (Array.isArray(value)) return new Map(value.map((entry, index) => [String(entry.name ?? index), entry]));
  return isFields(value) ? new Map(Object.entries(value)) : null;
}
