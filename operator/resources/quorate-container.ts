/** The settings shared by all containers that run `quorate`, whether as a member or for one command. */
import { heapMiB } from '../../platform/process/heap-size.ts';
import { quantityValue } from '../api/quantity.ts';
import type { RaftCluster, RaftClusterSpec } from '../api/types.ts';
import type { Container } from '../kube/kinds.ts';
import { paths } from './member-arguments.ts';
import { restrictedContainer } from './security-context.ts';

export type Variables = NonNullable<Container['env']>;

export function quorateContainer({ spec }: RaftCluster, image: string): Omit<Container, 'name'> {
  return {
    image,
    imagePullPolicy: spec.imagePullPolicy,
    securityContext: { ...restrictedContainer, ...spec.securityContext },
    // If the program fails without a termination message, the pod's status shows the end of its log.
    terminationMessagePolicy: 'FallbackToLogsOnError',
  };
}

export function heapVariable(resources: RaftCluster['spec']['resources']): Variables {
  const value = heapOptions(resources);
  return value === null ? [] : [{ name: 'NODE_OPTIONS', value }];
}

const CA = { name: 'QUORATE_CA', file: 'ca.crt' };
const CERTIFICATE = [
  { name: 'QUORATE_CERT', file: 'tls.crt' },
  { name: 'QUORATE_KEY', file: 'tls.key' },
];

/** The files in the client TLS Secret that the CLI needs to connect to members; empty without TLS. */
export function clientTlsFiles({ spec }: RaftCluster): readonly { readonly name: string; readonly file: string }[] {
  const { mode, clientCertificates } = spec.tls.client;
  if (mode === 'Disabled') return [];
  return clientCertificates === 'Required' ? [CA, ...CERTIFICATE] : [CA];
}

/** The environment variables that point the CLI to these files. */
export function clientTlsVariables(cluster: RaftCluster): Variables {
  return clientTlsFiles(cluster).map(({ name, file }) => ({ name, value: `${paths.clientTls}/${file}` }));
}

/**
 * How much of the container's memory limit V8 may use for its heap; RocksDB, buffers and the Raft log need the rest.
 * The heap size is set explicitly because Node's own default depends on the version of Node and
 * stops growing at a few GiB, however large the limit is.
 *
 * @returns flags for NODE_OPTIONS; null if there is no memory limit, and the member's own default applies
 */
function heapOptions({ limits }: RaftClusterSpec['resources']): string | null {
  const limit = quantityValue(String(limits?.['memory'] ?? ''));
  return limit === null ? null : `--max-old-space-size=${heapMiB(limit)}`;
}
