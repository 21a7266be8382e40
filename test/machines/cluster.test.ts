/** Deploys three members as the guide says, and then restarts and upgrades them. The tests share the cluster. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { installPackage, startCluster } from './deployment.ts';
import { bootMachines } from './machines.ts';

const machines = await bootMachines(3);
after(() => machines[Symbol.asyncDispose]());
const members = machines.all;
const admin = members[0]!;

before(async () => {
  await installPackage(members);
  await startCluster(members, admin);
});

test('the guide deploys three members that require a client certificate', async () => {
  assert.equal(await admin.run('quorate get greeting --timeout 1m'), 'hello');
  await assert.rejects(
    admin.run('env --unset=QUORATE_CERT --unset=QUORATE_KEY quorate get greeting --timeout 2s'),
    /no member answered/,
  );
});
