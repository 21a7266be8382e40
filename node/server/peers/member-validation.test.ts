import assert from 'node:assert/strict';
import { test } from 'node:test';
import { assertValidInitialMembers, assertValidName, assertValidPeerAddress } from './member-validation.ts';

const invalid = (message: RegExp) => ({ code: 'invalid_request', message });

test('a member name is limited to the length and characters of a host name', () => {
  for (const name of ['a', 'quorate-0', 'node_1.example.org', 'n'.repeat(253)]) assertValidName(name);
  for (const name of ['', 'a b', 'ä', 'a/b', '{{hostname}}', 'a\n', 'n'.repeat(254)])
    assert.throws(() => assertValidName(name), invalid(/not a valid member name/), name);
});

test('a peer address requires a host and a port', () => {
  for (const address of ['a:1', '10.0.0.1:2380', '[::1]:2380', 'quorate-0.quorate.svc:65535'])
    assertValidPeerAddress(address);
  for (const address of ['', 'a', 'a:', ':1', 'a:0', 'a:65536', 'http://a:1', '::1:2380', 'a b:1'])
    assert.throws(() => assertValidPeerAddress(address), invalid(/peer address ".*" is not an address/), address);
});

test('every field of the initial members must be unique', () => {
  const one = { id: 1, name: 'a', peerAddress: 'a:1', incarnation: '1' };
  const two = { id: 2, name: 'b', peerAddress: 'b:1', incarnation: '2' };
  assertValidInitialMembers([one, two]);
  for (const field of ['id', 'name', 'peerAddress', 'incarnation'] as const)
    assert.throws(
      () => assertValidInitialMembers([one, { ...two, [field]: one[field] }]),
      invalid(/^two initial members have the/),
    );
  assert.throws(() => assertValidInitialMembers([one, { ...two, name: 'b c' }]), invalid(/not a valid member name/));
});
