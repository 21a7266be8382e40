// @test {"suite": "core"}

import { test } from 'node:test';
import { until } from '../harness/until.ts';
import { OperatorWorld } from './operator-world.ts';
import { NAME } from './simulation/stored-cluster.ts';

test('a cluster whose work hangs in every queue does not delay another', async (t) => {
  const world = new OperatorWorld({});
  world.create('RaftCluster', 'other', { spec: {} });
  for (const name of [NAME, 'other'])
    for (const kind of ['RaftBackup', 'RaftUser']) world.create(kind, name, { spec: { clusterName: name } });
  const hang = Promise.withResolvers<void>();
  const patch = world.api.patch.bind(world.api);
  world.api.patch = async (kind, object, ...rest) => {
    if (object.name === NAME) await hang.promise;
    return patch(kind, object, ...rest);
  };
  const operator = await world.start();
  t.after(() => {
    hang.resolve();
    return operator.stop();
  });
  for (const kind of ['RaftCluster', 'RaftBackup', 'RaftUser'])
    await until(`the other ${kind} has a status`, () => world.get(kind, 'other')?.['status'] !== undefined);
});
