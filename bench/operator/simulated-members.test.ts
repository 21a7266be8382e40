import assert from 'node:assert/strict';
import test from 'node:test';
import { httpUsers } from '../../operator/members/http-users.ts';
import { freePorts } from '../../test/harness/free-ports.ts';
import { SimulatedMembers } from './simulated-members.ts';

test("the simulated members serve the user controller's reads", async (t) => {
  const port = await freePorts(1);
  const members = await SimulatedMembers.start('127.0.0.1', port);
  t.after(() => members.stop());
  const stored = await httpUsers({ endpoints: [`http://127.0.0.1:${port}`] }).read('');
  assert.deepEqual(stored, { isAuthEnabled: false, users: new Map(), roles: new Map(), limits: [] });
});
