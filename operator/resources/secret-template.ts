/** Applies a `secretTemplate` to a generated Secret without disturbing labels and annotations from other sources. */
import { annotations } from '../api/names.ts';
import type { SecretTemplate } from '../api/spec/secrets.ts';
import type { ObjectMeta } from '../kube/types.ts';

type Field = 'labels' | 'annotations';
type Metadata = Pick<ObjectMeta, Field>;
type FieldPatch = Readonly<Record<string, string | null>>;

/**
 * The template's labels and annotations, plus an annotation that lists their keys. With that list, the operator can
 * later delete the keys that the user removes from the template.
 */
export function templateMetadata(template: SecretTemplate = {}): Record<Field, Readonly<Record<string, string>>> {
  const fields = { labels: template.labels ?? {}, annotations: template.annotations ?? {} };
  const keys = (['labels', 'annotations'] as const)
    .flatMap((field) => Object.keys(fields[field]).map((key) => `${field}:${key}`))
    .sort();
  const record = keys.length === 0 ? {} : { [annotations.templateKeys]: keys.join(',') };
  return { labels: fields.labels, annotations: { ...fields.annotations, ...record } };
}

/** The merge patch that gives a Secret the wanted labels and annotations; null if it has them. */
export function metadataPatch(present: Metadata, wanted: Metadata): Record<Field, FieldPatch> | null {
  const recorded = present.annotations?.[annotations.templateKeys]?.split(',') ?? [];
  const managed = new Set([...recorded, `annotations:${annotations.templateKeys}`]);
  const patchOf = (field: Field): FieldPatch => {
    const [before, after] = [present[field] ?? {}, wanted[field] ?? {}];
    const removed = Object.keys(before).filter((key) => managed.has(`${field}:${key}`) && !Object.hasOwn(after, key));
    const changed = Object.entries(after).filter(([key, value]) => before[key] !== value);
    return { ...Object.fromEntries(removed.map((key) => [key, null])), ...Object.fromEntries(changed) };
  };
  const patch = { labels: patchOf('labels'), annotations: patchOf('annotations') };
  return Object.values(patch).every((field) => Object.keys(field).length === 0) ? null : patch;
}
