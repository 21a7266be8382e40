/** Disks that are damaged, wiped or rolled back while their claims stay the same. */
import { volumeName } from '../../../../operator/api/names.ts';
import { copy } from '../object-store.ts';
import { NAME, NAMESPACE } from '../stored-cluster.ts';
import { type AdminStage, LONG_MS } from './stage.ts';

/** Has a member replaced, and then puts the old contents of its disk back. */
export async function rollBackOneDisk(stage: AdminStage): Promise<void> {
  const { store, members, pick } = stage;
  const name = pick(await threeVoters(stage));
  const disk = (): string => store.get('PersistentVolumeClaim', NAMESPACE, volumeName(name))!.metadata.uid;
  const saved = copy(members.directoryOf(name)!);
  if (pick(['damaged', 'wiped']) === 'damaged') members.directoryOf(name)!.isDamaged = true;
  else members.directories.delete(disk());
  await stage.proceed(20);
  await stage.mustReachSpec();
  members.directories.set(disk(), saved);
  await stage.proceed(20);
}

/** Damages two of three disks. The operator keeps both until the administrator acknowledges a quorum recovery. */
export async function damageMajority(stage: AdminStage): Promise<void> {
  const { store, members, checker, pick, editSpec, settle } = stage;
  const names = await threeVoters(stage);
  const survivor = pick(names);
  const quorumRecovery = stage.cluster.spec()['quorumRecovery'];
  editSpec({ quorumRecovery: { mode: 'Never', acknowledge: null } });
  checker.guard(store.list('PersistentVolumeClaim'), 'there is no healthy quorum');
  for (const name of names) members.directoryOf(name)!.isDamaged = name !== survivor;
  await stage.proceed(20);
  await settle(LONG_MS);
  checker.releaseGuards();
  editSpec({ quorumRecovery });
}

async function threeVoters({ editSpec, settle }: AdminStage): Promise<readonly string[]> {
  editSpec({ replicas: 3 });
  await settle();
  return [0, 1, 2].map((ordinal) => `${NAME}-${ordinal}`);
}
