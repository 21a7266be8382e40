/** The advice that `quorate follow` prints after a switchover, about the cluster that was replaced (the source). */

import type { FormerSource } from '../../standby/replicate.ts';

export function describeFormerSource(
  kind: FormerSource,
  source: readonly string[],
  cluster: readonly string[],
): string {
  switch (kind) {
    case 'FencedEtcd':
      return (
        "etcd accepts no more writes and fails its health probes: point its clients at this cluster's endpoints. " +
        'etcd still renews leases, so stop it now: a client that stays connected for longer than its lease TTL keeps a lock that this cluster gives to another'
      );
    case 'Replaced':
      return `the former source accepts no more writes or lease renewals, and refuses linearizable reads, watches and backups. To make it a standby, run: quorate follow ${cluster.join()} --endpoints ${source.join()}`;
    case 'Unfenced':
      return (
        "the source was not fenced, so it serves outdated data, and any further write to it is lost: stop it, and point its clients at this cluster's endpoints. " +
        `To fence it now, run: quorate follow ${source.join()} --endpoints ${cluster.join()} --failover`
      );
  }
}
