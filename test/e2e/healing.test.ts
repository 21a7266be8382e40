/** Tests pods that restart with their member identity, and the replacement of members that cannot. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from './kubectl.ts';
import {
  createCluster,
  isSettled,
  leaderOf,
  memberStatus,
  runInMember,
  startTraffic,
  useNamespace,
} from './raft-cluster.ts';

test('a member with damaged data is replaced, together with its volume', async (t) => {
  const cluster = await useNamespace(t);
  const { kubectl } = cluster;
  await createCluster(cluster, { replicas: 3, healing: { notReadyAfterSeconds: 10 } });
  const traffic = await startTraffic(cluster);
  await traffic.keepsRevisions();
  const leader = await leaderOf(cluster);
  const victim = ['db-0', 'db-1', 'db-2'].find((name) => name !== leader)!;
  const former = await memberStatus(cluster, victim);
  const volume = (await kubectl.get('pvc', `data-${victim}`))!;
  await runInMember(cluster, victim, damageLog);
  await kubectl.run(['delete', 'pod', victim, '--force', '--grace-period=0']);
  const replaced = await eventually(`a new member in ${victim}`, 180_000, async () => {
    const status = await memberStatus(cluster, victim);
    return status.state === 'Member' && status.incarnation !== former.incarnation ? status : null;
  });
  assert.notEqual(replaced.member_id, former.member_id);
  assert.notEqual((await kubectl.get('pvc', `data-${victim}`))!.metadata.uid, volume.metadata.uid);
  const settled = await isSettled(cluster);
  assert.equal(settled.status.members.length, 3);
  await traffic.verify();
});

/** Runs in the member's container. Flips bits in the first half of the log, where the damage cannot be a torn write. */
const damageLog = `
const fs = require('node:fs');
const folder = '/data/log';
const file = folder + '/' + fs.readdirSync(folder).filter((name) => fs.statSync(folder + '/' + name).size > 0).sort()[0];
const handle = fs.openSync(file, 'r+');
const bytes = Buffer.alloc(64);
fs.readSync(handle, bytes, 0, 64, 512);
fs.writeSync(handle, bytes.map((byte) => byte ^ 0x55), 0, 64, 512);
fs.fsyncSync(handle);
`;
