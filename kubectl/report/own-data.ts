/** Limits a report to one cluster. Its namespace holds other applications, and its operator serves other clusters. Pure. */
import * as names from '../../operator/api/names.ts';
import { type RaftCluster, kind as raftClusterKind } from '../../operator/api/types.ts';
import { parseLogLine } from '../logs/log-line.ts';

export type ObjectReference = { readonly kind?: string | undefined; readonly name?: string | undefined };
type ClusterName = Pick<RaftCluster['metadata'], 'namespace' | 'name'>;

/**
 * Whether the object belongs to the cluster. Events outlive their objects, so some are also recognized by name.
 * @param existing the objects that have the cluster's label
 */
export function isOwnObject(
  { kind, name = '' }: ObjectReference,
  cluster: string,
  existing: readonly ObjectReference[],
): boolean {
  if (existing.some((own) => own.kind === kind && own.name === name)) return true;
  switch (kind) {
    case raftClusterKind:
      return name === cluster;
    case 'Pod':
      return names.parsePodName(cluster, name) !== null;
    case 'PersistentVolumeClaim':
      return (
        name.startsWith(names.volumeName('')) &&
        isOwnObject({ kind: 'Pod', name: name.slice(names.volumeName('').length) }, cluster, [])
      );
    case 'Deployment':
      return [names.logArchiver, names.follower, names.restorer, names.ownRestorer].some(
        (nameOf) => name === nameOf(cluster),
      );
    default:
      return false;
  }
}

/** The log events about the operator itself. Any other line without a `cluster` field may concern any cluster. */
const OPERATOR_EVENTS: ReadonlySet<string> = new Set([
  'started',
  'stopped',
  'leading',
  'lease_holder',
  'lease_failed',
  'lease_lost',
  'listed',
  'cache_failed',
  'api_server_not_answering',
]);

export function isOwnOperatorLine(line: string, { namespace, name }: ClusterName): boolean {
  const { entry } = parseLogLine('', line);
  return entry === null || entry.fields['cluster'] === `${namespace}/${name}` || OPERATOR_EVENTS.has(entry.event);
}

/** Drops the operator's series about other clusters. */
export function ownOperatorMetrics(metrics: string, { namespace, name }: ClusterName): string {
  const labelOf = (line: string, label: string): string | undefined =>
    new RegExp(`[{,]${label}="([^"]*)"`).exec(line)?.[1];
  return metrics
    .split('\n')
    .filter(
      (line) => (labelOf(line, 'namespace') ?? namespace) === namespace && (labelOf(line, 'name') ?? name) === name,
    )
    .join('\n');
}

/** Replaces each quota's key prefix with a number, so that the series of one prefix still belong together. */
export function maskPrefixes(metrics: string): string {
  const numbers = new Map<string, number>();
  return metrics.replace(/(?<=[{,]prefix=")(?:[^"\\]|\\.)*/g, (prefix) => {
    if (!numbers.has(prefix)) numbers.set(prefix, numbers.size + 1);
    return `(removed ${numbers.get(prefix)})`;
  });
}
