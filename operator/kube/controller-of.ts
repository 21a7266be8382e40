import type { ObjectMeta } from './types.ts';

type OwnerReference = NonNullable<ObjectMeta['ownerReferences']>[number];

/** The owner reference of an object's controller. An object has at most one. */
export function controllerOf({ ownerReferences }: Pick<ObjectMeta, 'ownerReferences'>): OwnerReference | undefined {
  return ownerReferences?.find(({ controller }) => controller === true);
}
