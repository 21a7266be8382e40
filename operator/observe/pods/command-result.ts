/** Reads the result of a `quorate` command from its container's status. The command may be of another version. */
import type * as z from 'zod';
import type { Pod } from '../../kube/kinds.ts';

export type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

export function findContainer({ status }: Pod, name: string): ContainerStatus | undefined {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].find(
    (container) => container.name === name,
  );
}

/** Null unless the container has terminated with such a report as its message. */
export function readReport<T>(container: ContainerStatus | undefined, schema: z.ZodType<T>): T | null {
  try {
    return schema.parse(JSON.parse(container?.state?.terminated?.message ?? ''));
  } catch {
    return null;
  }
}
