/** The ports that the sidecars in `spec.podTemplate` declare. */
import * as z from 'zod';
import { ports } from './names.ts';
import type { RaftClusterSpec } from './types.ts';

const containerPort = z.object({
  containerPort: z.int().min(1).max(65_535),
  protocol: z.enum(['TCP', 'UDP', 'SCTP']).default('TCP'),
});
/** The CRD does not validate containers. */
const container = z.object({ restartPolicy: z.string().optional(), ports: z.array(containerPort).default([]) });

/** Omits the member's own ports, which any container of the pod can declare. */
export function sidecarPorts({ podTemplate }: RaftClusterSpec): readonly { port: number; protocol: string }[] {
  const parse = (given: readonly object[] = []) => given.flatMap((one) => container.safeParse(one).data ?? []);
  const native = parse(podTemplate.initContainers).filter(({ restartPolicy }) => restartPolicy === 'Always');
  const ofMember: readonly number[] = Object.values(ports);
  return [...parse(podTemplate.sidecars), ...native]
    .flatMap((sidecar) => sidecar.ports)
    .filter(({ containerPort: port }) => !ofMember.includes(port))
    .map(({ containerPort: port, protocol }) => ({ port, protocol }));
}
