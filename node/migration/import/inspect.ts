/** The checks of one member's etcd data, which the import and `quorate etcd check` share. Nothing here writes. */
import { type Alarm, AlarmType, type Backend } from '../etcd-directory/backend.ts';
import { ImportRefused } from '../etcd-directory/import-refused.ts';
import { type ImportPlan, planImport } from '../etcd-directory/plan.ts';
import { type EtcdFiles, openEtcdData } from '../etcd-directory/source.ts';
import { hasV2Keys } from '../etcd-directory/v2-membership.ts';
import type { Wal } from '../etcd-directory/wal.ts';
import { initialMembers, isAtRegisteredAddress } from './initial-members.ts';
import type { ImportOptions, ImportSettings } from './options.ts';

export type EtcdData = { readonly backend: Backend; readonly wal: Wal; readonly plan: ImportPlan };

/** @throws ImportRefused, SnapshotDamaged, MalformedMessage */
export async function inspectEtcdData(
  files: EtcdFiles,
  settings: ImportSettings,
  log: ImportOptions['log'],
): Promise<EtcdData> {
  const { self, peers, servesV2 } = settings;
  const { backend, wal } = await openEtcdData(files);
  const plan = planImport(backend, wal, settings.forceNewCluster);
  if (plan.isRestored && plan.peers.length > 0 && peers === null && plan.self?.name !== self.name) {
    throw new ImportRefused(`it was restored for the member '${plan.self?.name}', but --name is '${self.name}'`);
  }
  if (await hasV2Keys(files.snapDirectory, wal)) {
    const message = 'etcd has keys of the v2 API, which neither the import nor a later snapshot has';
    if (!servesV2) log('warn', 'etcd_v2_keys_omitted', { message });
    else
      throw new ImportRefused(
        `${message}. Move their clients to the v3 API. To discard the keys, remove ` +
          'the setting enable-v2 (ETCD_ENABLE_V2)',
      );
  }
  if (plan.self === undefined && !settings.forceNewCluster) {
    const message = 'this member has not caught up with its cluster, so it waits for the others to import their data';
    log('warn', 'etcd_member_behind', { message });
  } else if (peers === null && !isAtRegisteredAddress(plan, settings)) {
    const message =
      `etcd lists this member at ${plan.self?.peerUrls}, but it advertises ${self.peerAddress}. If it has moved, ` +
      'run "etcdctl member update"';
    log('warn', 'etcd_member_moved', { message });
  }
  const names = plan.members.flatMap(({ name }) => name || []);
  if (new Set(names).size < names.length) {
    log('warn', 'etcd_members_renamed', { message: 'members with the same name are renamed to NAME-ID' });
  }
  return { backend, wal, plan };
}

/** The checks that apply only to the member whose data is imported. @throws ImportRefused */
export function assertImportable({ backend, wal, plan }: EtcdData, { self, peers }: ImportSettings): void {
  const { name, peerAddress: advertisedAddress } = self;
  initialMembers(plan.members, [{ etcdId: wal.memberId, incarnation: '', name, advertisedAddress }], peers);
  if (backend.negativeLeaseIds.length === 0) return;
  throw new ImportRefused(
    `Quorate does not support negative lease IDs such as ${backend.negativeLeaseIds.join(', ')}, and their keys would ` +
      'never expire. Make their clients use positive IDs, and run etcd until the leases have expired',
  );
}

/** @throws ImportRefused */
export function assertNotCorrupt(alarms: readonly Alarm[]): void {
  if (!alarms.some(({ type }) => type === AlarmType.Corrupt)) return;
  throw new ImportRefused(
    'etcd has raised a CORRUPT alarm. Replace the member that "etcdctl alarm list" names, and run "etcdctl alarm ' +
      'disarm" before the migration. Alternatively, restore a backup on all members, which loses the later writes',
  );
}
