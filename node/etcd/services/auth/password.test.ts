// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { stat } from 'node:fs/promises';
import test from 'node:test';
import { testAdmission, testClient } from '../../../admission/testing/test-admission.ts';
import { hashPassword, isPassword } from './password.ts';

test('only the correct password matches a hash, and no password matches a missing hash', async () => {
  const stored = await hashPassword('secret', 10);
  assert.deepEqual(await Promise.all([isPassword('secret', stored), isPassword('other', stored)]), [true, false]);
  assert.equal(await isPassword('', null), false);
});

test('concurrent password checks leave threads free for disk I/O', async () => {
  const admission = testAdmission();
  const request = admission.begin(testClient(admission), 'Authenticate');
  let checked = 0;
  const all = Array.from({ length: 40 }, async () => {
    await request.runIn(admission.logins, () => isPassword('secret', null));
    checked += 1;
  });
  await stat('.');
  const before = checked;
  await Promise.all(all);
  assert.ok(before < 10, `${before} of 40 passwords were checked before a file could be looked at`);
});

test('consecutive bcrypt hashes share a thread', async () => {
  let started = 0;
  process.on('worker', () => {
    started += 1;
  });
  for (let n = 0; n < 3; n += 1) await hashPassword('secret', 4);
  assert.ok(started <= 1, `${started} threads were started`);
});

test('bcrypt hashes from etcd are verified, and new passwords include a bcrypt hash for etcd', async () => {
  const ofEtcd = '$2a$10$k87L/MF28Q673VKh8/cPi.SUl7MU/rWuSiIDDFayrKk/1tBsSQu4u';
  assert.deepEqual(await Promise.all([isPassword('a', ofEtcd), isPassword('other', ofEtcd)]), [true, false]);
  const stored = await hashPassword('secret', 10);
  const forEtcd = stored.slice(stored.indexOf('$$') + 1);
  assert.deepEqual(await Promise.all([isPassword('secret', forEtcd), isPassword('other', forEtcd)]), [true, false]);
});

test('the bcrypt hash has the requested cost', async () => {
  assert.match(await hashPassword('secret', 4), /\$2[aby]\$04\$/);
});
