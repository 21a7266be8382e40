/** Applies `commonMetadata` and a `secretTemplate` without disturbing labels and annotations from other sources. */
import { annotations } from '../api/names.ts';
import type { SecretTemplate } from '../api/spec/secrets.ts';
import type { RaftCluster } from '../api/types.ts';
import type { KubeObject, ObjectMeta } from '../kube/types.ts';

type Field = 'labels' | 'annotations';
export type Metadata = Pick<ObjectMeta, Field>;
type FieldPatch = Readonly<Record<string, string | null>>;
export type MetadataPatch = Record<Field, FieldPatch>;

/** Adds `spec.commonMetadata` to an object, and to its pod template if it has one. */
export function withCommonMetadata<T extends KubeObject>(cluster: RaftCluster, object: T): T {
  const { spec } = object as { spec?: { template?: KubeObject } };
  const own = withoutRecordedKeys(object.metadata ?? {});
  const inherited = inheritMetadata(cluster, own);
  const merged = (['labels', 'annotations'] as const)
    .map((field) => [field, { ...inherited[field], ...own[field] }] as const)
    .filter(([field, values]) => Object.keys(values).length > 0 || object.metadata?.[field] !== undefined);
  return {
    ...object,
    metadata: { ...object.metadata, ...Object.fromEntries(merged) },
    ...(spec?.template === undefined
      ? {}
      : { spec: { ...spec, template: withCommonMetadata(cluster, spec.template) } }),
  };
}

/** The part of `spec.commonMetadata` that an object's own metadata does not override. */
export function inheritMetadata({ spec }: RaftCluster, own: Metadata): Metadata {
  return templateMetadata(filterKeys(spec.commonMetadata ?? {}, (field, key) => !Object.hasOwn(own[field] ?? {}, key)));
}

/** The keys of `spec.storage.claimLabels` that a claim was created with. An older claim lacks them. */
export function findClaimLabels({ spec }: RaftCluster, claim: Metadata): Metadata {
  const { claimLabels = {} } = spec.storage;
  return filterKeys(withoutRecordedKeys(claim), (field, key) => field === 'labels' && Object.hasOwn(claimLabels, key));
}

/** The metadata of a generated Secret, in which its template overrides `spec.commonMetadata`. */
export function secretMetadata(common: SecretTemplate = {}, template: SecretTemplate = {}): Required<Metadata> {
  return templateMetadata({
    labels: { ...common.labels, ...template.labels },
    annotations: { ...common.annotations, ...template.annotations },
  });
}

/**
 * The template's labels and annotations, plus an annotation that lists their keys. With that list, the operator can
 * later delete the keys that the user removes from the template.
 */
function templateMetadata(template: SecretTemplate): Required<Metadata> {
  const fields = { labels: template.labels ?? {}, annotations: template.annotations ?? {} };
  const keys = (['labels', 'annotations'] as const)
    .flatMap((field) => Object.keys(fields[field]).map((key) => `${field}:${key}`))
    .sort();
  const record = keys.length === 0 ? {} : { [annotations.templateKeys]: keys.join(',') };
  return { labels: fields.labels, annotations: { ...fields.annotations, ...record } };
}

/** The merge patch that gives an object the wanted labels and annotations; null if it has them. */
export function metadataPatch(present: Metadata, wanted: Metadata): MetadataPatch | null {
  const managed = readRecordedKeys(present);
  const patchOf = (field: Field): FieldPatch => {
    const [before, after] = [present[field] ?? {}, wanted[field] ?? {}];
    const removed = Object.keys(before).filter((key) => managed.has(`${field}:${key}`) && !Object.hasOwn(after, key));
    const changed = Object.entries(after).filter(([key, value]) => before[key] !== value);
    return { ...Object.fromEntries(removed.map((key) => [key, null])), ...Object.fromEntries(changed) };
  };
  const patch = { labels: patchOf('labels'), annotations: patchOf('annotations') };
  return Object.values(patch).every((field) => Object.keys(field).length === 0) ? null : patch;
}

function readRecordedKeys(metadata: Metadata): ReadonlySet<string> {
  const recorded = metadata.annotations?.[annotations.templateKeys]?.split(',') ?? [];
  return new Set([...recorded, `annotations:${annotations.templateKeys}`]);
}

/** A pod template that was read from a StatefulSet has the common metadata of an earlier spec. */
function withoutRecordedKeys(metadata: Metadata): Metadata {
  const recorded = readRecordedKeys(metadata);
  return filterKeys(metadata, (field, key) => !recorded.has(`${field}:${key}`));
}

function filterKeys(metadata: SecretTemplate, isKept: (field: Field, key: string) => boolean): Metadata {
  const filter = (field: Field): Record<string, string> =>
    Object.fromEntries(Object.entries(metadata[field] ?? {}).filter(([key]) => isKept(field, key)));
  return { labels: filter('labels'), annotations: filter('annotations') };
}
