/** What containers have in common that run `quorate`, as a member or for one command. */
import type { RaftCluster } from '../api/types.ts';
import type { Pod } from '../kube/kinds.ts';
import { heapOptions } from './heap.ts';
import { paths } from './member-arguments.ts';
import { restrictedContainer } from './security-context.ts';

export type Container = NonNullable<Pod['spec']>['containers'][number];
export type Variables = NonNullable<Container['env']>;

export function quorateContainer({ spec }: RaftCluster, image: string): Omit<Container, 'name'> {
  return {
    image,
    imagePullPolicy: spec.imagePullPolicy,
    securityContext: { ...restrictedContainer, ...spec.securityContext },
    // The pod's status then shows the last lines of the log where the program failed without a termination message.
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

/** The files of the client port's Secret with which the CLI is let in by members; none without TLS. */
export function clientTlsFiles({ spec }: RaftCluster): readonly { readonly name: string; readonly file: string }[] {
  const { mode, clientCertificates } = spec.tls.client;
  if (mode === 'Disabled') return [];
  return clientCertificates === 'Required' ? [CA, ...CERTIFICATE] : [CA];
}

/** Tell the CLI where these are mounted. */
export function clientTlsVariables(cluster: RaftCluster): Variables {
  return clientTlsFiles(cluster).map(({ name, file }) => ({ name, value: `${paths.clientTls}/${file}` }));
}
