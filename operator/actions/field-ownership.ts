/**
 * Allows server-side apply to remove fields that were created by POST. `managedFields` lists those fields under the
 * operator's Update entry, but an apply removes only fields of the Apply entry. This module converts the Update entry
 * to Apply, like client-go's csaupgrade.
 */
import { operatorName } from '../api/names.ts';
import type { Kind, KubeApi, KubeObject, Stored } from '../kube/types.ts';
import type { LeaseDeadline } from './lease-deadline.ts';

/**
 * Converts the object's `managedFields` entry. Call it before the first apply.
 *
 * @returns the updated object, or the same object if no conversion was needed
 */
export async function upgradeManagedFields<T extends KubeObject>(
  kind: Kind<T>,
  object: Stored<T>,
  api: KubeApi,
  deadline: LeaseDeadline,
): Promise<Stored<T>> {
  const entries = object.metadata.managedFields ?? [];
  const created = entries.find(
    ({ manager, operation, subresource, fieldsV1 }) =>
      manager === operatorName && operation === 'Update' && subresource === undefined && ownsTemplate(fieldsV1),
  );
  if (created === undefined) return object;
  const isApplied = (entry: (typeof entries)[number]) => entry.manager === operatorName && entry.operation === 'Apply';
  const others = entries.filter((entry) => entry !== created && !isApplied(entry));
  const { name, namespace = '', uid, resourceVersion } = object.metadata;
  const managedFields = [...others, { ...created, operation: 'Apply' }];
  return api.patch(
    kind,
    { namespace, name },
    { metadata: { managedFields } },
    { uid, resourceVersion, ...deadline.options },
  );
}

function ownsTemplate(fields: unknown): boolean {
  const spec = (fields as { 'f:spec'?: { 'f:template'?: unknown } } | undefined)?.['f:spec'];
  return spec?.['f:template'] !== undefined;
}
