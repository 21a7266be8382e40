/**
 * A cluster restored from a backup, either by `quorate snapshot restore` or by a bootstrap record that names the
 * backup.
 */
import { restoreDirectories } from '../../../node/server/snapshots/restore-data-directories.ts';
import { Cluster } from '../cluster.ts';
import { Life } from '../machine/life.ts';
import type { Machine } from '../machine/machine.ts';
import type { Backup } from './backup.ts';
import { checkContent } from './workload.ts';

const SNAPSHOT_PATH = '/backup.snapshot';
const MAX_WAIT_MS = 60_000;

export type RestoredCluster = {
  readonly cluster: Cluster;
  /** Bootstraps the members from the backup, unless they were restored offline. */
  readonly form: () => Promise<void>;
};

/** Creates the cluster on new machines. The original cluster's machines are gone. */
export function restoredCluster(from: Cluster, { header, bytes }: NonNullable<Backup['content']>): RestoredCluster {
  const { world, plan, observers } = from;
  const { history } = observers.oracle;
  world.check(
    header.clusterId === history.clusterId && header.revision === history.revisionAt(header.index),
    () => `the backup's header is ${JSON.stringify(header)}, expected revision ${history.revisionAt(header.index)}`,
  );
  const random = world.random.fork('restored');
  const initialMemberCount = random.pick([1, 2, 3]);
  const machineCount = initialMemberCount + random.pick([0, 1]);
  const durationMs = random.pick([300, 1_500]);
  const steps = [...history.through(header.index), { kind: 'TakenOver', index: 1 } as const];
  const cluster = new Cluster(
    world,
    { ...plan, initialMemberCount, machineCount, durationMs, disaster: 'None' },
    { prefix: 'r', steps },
  );
  const initialMembers = cluster.machines.slice(0, initialMemberCount);
  toTheEnd(cluster, () => Promise.all(cluster.machines.map((machine) => copyTo(machine, bytes))));
  const isByCommand = random.chance(0.5);
  world.count(isByCommand ? 'restored by command' : 'restored by bootstrap');
  if (isByCommand) toTheEnd(cluster, () => bootstrapOffline(cluster, initialMembers));
  const form = async (): Promise<void> => {
    await (isByCommand ? cluster.begin() : cluster.form(SNAPSHOT_PATH));
    for (const machine of initialMembers) void checkContent(cluster, machine);
  };
  return { cluster, form };
}

/**
 * Creates the data directories as the command does: one process opens all of them before any member runs. The result is
 * guaranteed only after that process exits.
 */
async function bootstrapOffline(cluster: Cluster, initialMembers: readonly Machine[]): Promise<void> {
  const { scheduler, random } = cluster.world;
  const life = new Life(scheduler);
  const opened = [];
  for (const machine of initialMembers) {
    const { name, address: peerAddress } = machine;
    const directory = await machine.openDirectory(life, random.fork(`${name} offline`));
    opened.push({ member: { name, peerAddress }, directory });
  }
  await restoreDirectories(SNAPSHOT_PATH, { clusterId: cluster.clusterId }, opened, () => {});
  for (const { directory } of opened) await directory.close();
  life.kill();
  for (const { disk } of initialMembers) disk.losePower();
}

async function copyTo({ disk }: Machine, bytes: Buffer): Promise<void> {
  const mounted = disk.mount(new Life(disk.scheduler));
  const file = await mounted.open(SNAPSHOT_PATH, 'create');
  await file.write([bytes], 0);
  await file.sync();
  await file.close();
  await mounted.syncDirectory('/');
}

function toTheEnd(cluster: Cluster, act: () => Promise<unknown>): void {
  const { world } = cluster;
  let isDone = false;
  const fail = (error: unknown): void => world.fail(`a restore failed: ${(error as Error).stack}`);
  void act().then(() => {
    isDone = true;
  }, fail);
  if (!cluster.run(world.nowMs + MAX_WAIT_MS, () => isDone)) world.fail('a restore does not finish');
}
