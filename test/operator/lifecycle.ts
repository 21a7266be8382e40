/** The life of a RaftCluster that has every kind of child object. */
import assert from 'node:assert/strict';
import type { RaftClusterSpecInput } from '../../operator/api/spec.ts';
import { OperatorWorld } from './operator-world.ts';
import type { Fields, Live } from './simulation/object-store.ts';
import { NAME, NAMESPACE } from './simulation/stored-cluster.ts';

export const DAY_MS = 86_400_000;
export const backup: NonNullable<RaftClusterSpecInput['backup']> = {
  destination: { volume: { claimName: 'backups' } },
  continuous: true,
};
export const everything: RaftClusterSpecInput = {
  readReplicas: 1,
  deletionProtection: true,
  commonMetadata: { labels: { team: 'a' } },
  networkPolicy: { clientsFrom: [] },
  services: { readOnly: { enabled: true } },
  tls: { client: { mode: 'OperatorManaged' } },
  backup,
};

/** No pods run, so this reports the bootstrap and the results of backups. */
export async function backUp(world: OperatorWorld): Promise<void> {
  const conditions = [{ type: 'Available', status: 'True', reason: 'Quorum', message: '' }];
  const lastProved = { name: 'earlier', id: 'earlier', revision: 1, takenAt: '2026-01-01T00:00:00Z' };
  const members = [0, 1, 2].map((ordinal) => ({ name: `${NAME}-${ordinal}`, role: 'Follower', ready: false }));
  world.patch('RaftCluster', NAME, { status: { hasFormed: true, conditions, members, backup: { lastProved } } });
  world.create('RaftBackup', 'first', { spec: { clusterName: NAME } });
  await world.settle();
}

/** Runs creation, a backup, a renewal and deletion. Returns the objects after each step. */
export async function runLifecycle(world: OperatorWorld): Promise<readonly Live[]> {
  const seen: Live[] = [];
  const steps: (() => Promise<void> | void)[] = [
    () => undefined,
    () => backUp(world),
    () => world.clock.jumpWall(61 * DAY_MS),
    () => {
      world.patch('RaftCluster', NAME, { spec: { deletionProtection: false } });
      world.store.delete('RaftCluster', NAMESPACE, NAME);
    },
  ];
  for (const step of steps) {
    await step();
    await world.settle();
    seen.push(...world.store.objects.values());
  }
  assert.equal(world.get('RaftCluster', NAME), null);
  return seen;
}

/** The objects that the operator creates during the lifecycle, by kind and name. */
export async function findChildren(): Promise<ReadonlyMap<string, Live>> {
  const created = (await runLifecycle(new OperatorWorld(everything))).filter(({ kind }) => !kind.startsWith('Raft'));
  return new Map(created.map((child) => [`${child.kind} ${child.metadata.name}`, child]));
}

export const foreignContent: Fields = { data: { theirs: 'eA==' }, spec: { template: {} } };
