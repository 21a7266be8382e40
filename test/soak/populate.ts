/** Creates the keys, leases and users that episodes start from. */
import type { Message } from '../../node/etcd/testing/grpc-client.ts';
import { until } from '../harness/until.ts';
import {
  CHECKED_PREFIX,
  FIRST_CHECKED_LEASE,
  keyOf,
  PASSWORD,
  prefixRange,
  SCRATCH_LEASES,
  SCRATCH_PREFIX,
  type Table,
  type User,
} from './dataset.ts';
import { MEMBERS } from './episode.ts';
import { filler } from './requests/draw.ts';
import type { Session } from './session.ts';

export async function fill(session: Session, { prefix, keys, valueBytes }: Table, lease = 0): Promise<void> {
  const keysPerTxn = Math.min(128, Math.ceil(2 ** 20 / valueBytes));
  await inParallel(Math.ceil(keys / keysPerTxn), 8, (batch) => {
    const first = batch * keysPerTxn;
    const success = Array.from({ length: Math.min(keysPerTxn, keys - first) }, (_, at) => ({
      request_put: {
        key: Buffer.from(keyOf(prefix, first + at)),
        value: filler(valueBytes, (first + at) * valueBytes),
        lease,
      },
    }));
    return ensure(session, 'KV/Txn', { success });
  });
}

/** Enables authentication, and returns each user's token. */
export async function createUsers(session: Session): Promise<Record<User, string>> {
  for (const name of ['root', 'careless', 'checked']) {
    await ensure(session, 'Auth/UserAdd', { name, password: PASSWORD });
    await ensure(session, 'Auth/RoleAdd', { name });
    await ensure(session, 'Auth/UserGrantRole', { user: name, role: name });
  }
  const grants = [
    { name: 'careless', perm: { permType: 'READ', key: Buffer.of(0), range_end: Buffer.of(0) } },
    { name: 'careless', perm: { permType: 'READWRITE', ...prefixRange(SCRATCH_PREFIX) } },
    { name: 'checked', perm: { permType: 'READWRITE', ...prefixRange(CHECKED_PREFIX) } },
  ];
  for (const grant of grants) await ensure(session, 'Auth/RoleGrantPermission', grant);
  await ensure(session, 'Auth/AuthEnable', {});
  return {
    root: await session.logIn('root'),
    careless: await session.logIn('careless'),
    checked: await session.logIn('checked'),
  };
}

export async function createScratch(session: Session, keys: number): Promise<void> {
  await Promise.all(SCRATCH_LEASES.map((ID) => ensure(session, 'Lease/LeaseGrant', { ID, TTL: 3600 })));
  await fill(session, { prefix: SCRATCH_PREFIX, keys, valueBytes: 20 }, SCRATCH_LEASES[0]);
}

/** Deletes what careless clients have stored, so that any remaining growth is a leak. */
export async function deleteScratch(session: Session): Promise<void> {
  await ensure(session, 'KV/DeleteRange', prefixRange(SCRATCH_PREFIX));
  const leases: { ID: bigint }[] = (await ensure(session, 'Lease/LeaseLeases', {}))['leases'];
  const careless = leases.filter(({ ID }) => ID < FIRST_CHECKED_LEASE || ID >= FIRST_CHECKED_LEASE + MEMBERS);
  await inParallel(careless.length, 100, (at) => ensure(session, 'Lease/LeaseRevoke', careless[at]!));
}

export async function compact(session: Session, revision: number): Promise<void> {
  await ensure(session, 'KV/Compact', { revision, physical: true });
}

/** Repeats a call while the member is busy, until the call or an earlier attempt has taken effect. */
function ensure(session: Session, name: string, request: Message): Promise<Message> {
  return until(name, () =>
    session.call(name, request).catch((error: Error) => {
      if (/already exists|lease not found|compacted/.test(error.message)) return {};
      if (/leader|timed out|too many requests|unhealthy|deadline/.test(error.message)) return null;
      throw new Error(`${name} failed: ${error.message}`);
    }),
  );
}

async function inParallel(count: number, width: number, work: (index: number) => Promise<unknown>): Promise<void> {
  let next = 0;
  const runWorker = async (): Promise<void> => {
    while (next < count) await work(next++);
  };
  await Promise.all(Array.from({ length: width }, runWorker));
}
