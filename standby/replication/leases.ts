/** Replicates leases. They have no revisions and no watch reports them, so `quorate follow` polls the source. */
import type { LeaseId } from '../../node/store/types.ts';
import type { GrantedLease, SourceConnection } from '../clusters/source.ts';
import type { Session } from '../session/session.ts';

/**
 * A placeholder TTL for a lease that ended on the source before its TTL could be read. The standby still attaches the
 * keys to that lease. After a failover, they then expire even if their deletion was never replicated.
 */
export const ENDED_LEASE_TTL_SECONDS = 1;
const CONCURRENT_LOOKUPS = 256;
const LEASES_PER_REQUEST = 1000;

/** Caches the TTLs of the source's leases. */
export class LeaseTtls {
  readonly #source: Pick<SourceConnection, 'ttlSecondsOf'>;
  readonly #known = new Map<LeaseId, number>();

  constructor(source: Pick<SourceConnection, 'ttlSecondsOf'>) {
    this.#source = source;
  }

  /** Returns the TTLs of the given leases, omitting those that have ended. */
  async of(ids: Iterable<LeaseId>): Promise<ReadonlyMap<LeaseId, number>> {
    const ttls = new Map<LeaseId, number>();
    const unknown: LeaseId[] = [];
    for (const id of ids) {
      const known = this.#known.get(id);
      if (known === undefined) unknown.push(id);
      else ttls.set(id, known);
    }
    const lookUp = async (id: LeaseId): Promise<void> => {
      const ttlSeconds = await this.#source.ttlSecondsOf(id);
      if (ttlSeconds === null) return;
      ttls.set(id, ttlSeconds);
      this.#known.set(id, ttlSeconds);
    };
    for (let start = 0; start < unknown.length; start += CONCURRENT_LOOKUPS) {
      await Promise.all(unknown.slice(start, start + CONCURRENT_LOOKUPS).map(lookUp));
    }
    return ttls;
  }

  retain(living: ReadonlySet<LeaseId>): void {
    for (const id of this.#known.keys()) if (!living.has(id)) this.#known.delete(id);
  }
}

/**
 * Grants the source's leases on the standby, and ends the standby's other leases. Returns the number of leases.
 * @param reread the leases whose TTL is read from the source. A client can grant a known ID again with another TTL, but
 * reading all TTLs is too expensive for a periodic sync.
 */
export async function syncLeases(session: Session, ttls: LeaseTtls, reread: 'New' | 'All'): Promise<number> {
  const { connection, context } = session;
  // Read the standby before the source. In the opposite order, a lease granted between the two reads could appear only
  // on the standby, and would look as if it had ended.
  const present = new Map((await context.standby.leases()).map(({ id, ttl_seconds }) => [BigInt(id), ttl_seconds]));
  const living = new Set((await connection.leases()).filter((id) => id > 0n));
  ttls.retain(reread === 'All' ? new Set() : living);
  const isNew = (id: LeaseId): boolean => (present.get(id) ?? ENDED_LEASE_TTL_SECONDS) === ENDED_LEASE_TTL_SECONDS;
  const granted = [...(await ttls.of(reread === 'All' ? living : [...living].filter(isNew)))]
    .filter(([id, ttlSeconds]) => present.get(id) !== ttlSeconds)
    .map(([id, ttlSeconds]): GrantedLease => ({ id, ttlSeconds }));
  const ended = [...present.keys()].filter((id) => !living.has(id));
  // The standby does not end a lease that still has keys, so wait for the revision that deletes them.
  if (ended.length > 0) await session.reached((await connection.position()).revision);
  for (let start = 0; start < Math.max(granted.length, ended.length); start += LEASES_PER_REQUEST) {
    const end = start + LEASES_PER_REQUEST;
    const changes = { leases: granted.slice(start, end), endedLeases: ended.slice(start, end) };
    await session.replay([{ ...session.emptyReplay(session.revision), ...changes }]);
  }
  return living.size;
}
