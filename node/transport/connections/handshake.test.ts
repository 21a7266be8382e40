import assert from 'node:assert/strict';
import { test } from 'node:test';
import { helloOf } from '../testing/members.ts';
import type { Hello } from '../types.ts';
import { type Roster, refuseCaller, refuseResponder } from './handshake.ts';

const OWN = helloOf(1);
const EXPECTED = { id: 1, incarnation: 'incarnation-1' };
const ROSTER: Roster = {
  incarnations: new Map([
    [2, 'incarnation-2'],
    [3, 'incarnation-3'],
  ]),
  lastMemberId: 4,
  mayAcceptUnknownPeers: true,
};

test('a listed member that dials the intended member is accepted', () => {
  assert.equal(refused(helloOf(2)), null);
});

test('a caller from another cluster is refused, and the message names both cluster IDs', () => {
  const refusal = refused({ ...helloOf(2), clusterId: '00000000000000c2' });
  assert.equal(refusal?.code, 'ClusterIdMismatch');
  assert.match(refusal.message, /00000000000000c1.*00000000000000c2/);
});

test('a member of a release that is too old is refused in both directions, with the remedy', () => {
  const old = { ...helloOf(2), version: '0.12.0' };
  for (const refusal of [refused(old), refuseResponder(OWN, { id: 2, incarnation: old.incarnation }, old)]) {
    assert.equal(refusal?.code, 'FormatTooNew');
    assert.match(refusal.message, /member 2 runs 0\.12\.0.*upgrade all members to 0\.13\.0 first/);
  }
  assert.equal(refused({ ...helloOf(2), version: '0.13.0' }), null);
});

test('a caller that expects another member is refused, and the message names both IDs', () => {
  const refusal = refuseCaller(OWN, ROSTER, helloOf(2), { id: 3, incarnation: 'incarnation-3' });
  assert.equal(refusal?.code, 'MemberIdMismatch');
  assert.match(refusal.message, /expected member 3.*member 1 responded/);
});

test('a caller that expects an earlier incarnation of this member is refused without blaming its own incarnation', () => {
  const refusal = refuseCaller(OWN, ROSTER, helloOf(2), { id: 1, incarnation: 'before' });
  assert.equal(refusal?.code, 'MemberIdMismatch');
  assert.match(refusal.message, /before.*incarnation-1/);
});

test('a member with a wiped data directory is refused, and the message names both incarnations', () => {
  const refusal = refused({ ...helloOf(2), incarnation: 'wiped' });
  assert.equal(refusal?.code, 'IncarnationMismatch');
  assert.match(refusal.message, /incarnation-2.*wiped/);
});

test('a caller that claims this member’s own ID is refused', () => {
  assert.equal(refused({ ...helloOf(1), incarnation: 'other' })?.code, 'MemberIdMismatch');
});

test('a previously assigned ID that is no longer listed is refused as removed', () => {
  assert.equal(refused(helloOf(4))?.code, 'Removed');
});

test('an ID that is newer than any known to this member is accepted', () => {
  assert.equal(refused(helloOf(5)), null);
});

test('a joiner that has only peer hints refuses no caller as removed', () => {
  assert.equal(refuseCaller(OWN, { ...ROSTER, lastMemberId: 0 }, helloOf(4), EXPECTED), null);
});

test('a known incarnation with a new ID is refused', () => {
  const refusal = refused({ ...helloOf(5), incarnation: 'incarnation-3' });
  assert.equal(refusal?.code, 'MemberIdMismatch');
  assert.match(refusal.message, /is member 3.*member 5/);
});

test('unknown members beyond the limit are refused', () => {
  const full = { ...ROSTER, mayAcceptUnknownPeers: false };
  assert.equal(refuseCaller(OWN, full, helloOf(5), EXPECTED)?.code, 'UnknownMember');
  assert.equal(refuseCaller(OWN, full, helloOf(2), EXPECTED), null);
});

test('a member that does not know its peers yet asks callers to retry', () => {
  assert.equal(refuseCaller(OWN, null, helloOf(2), EXPECTED)?.code, 'NotReady');
});

test('a newer build is accepted if it shares a format with this one', () => {
  assert.equal(refused({ ...helloOf(2), format: 2, oldestFormat: 1 }), null);
});

test('builds without a common format refuse each other, and the message names both ranges', () => {
  const newer = { ...helloOf(2), format: 3, oldestFormat: 2 };
  const refusal = refused(newer);
  assert.equal(refusal?.code, 'FormatTooNew');
  assert.match(refusal.message, /formats 1 to 1.*formats 2 to 3/);
  assert.equal(refuseResponder(newer, EXPECTED, OWN)?.code, 'FormatTooNew');
});

test('the caller refuses a responder with a different member ID, incarnation or cluster ID', () => {
  const expected = { id: 2, incarnation: 'incarnation-2' };
  assert.equal(refuseResponder(OWN, expected, helloOf(2)), null);
  assert.equal(refuseResponder(OWN, expected, helloOf(3))?.code, 'MemberIdMismatch');
  assert.equal(refuseResponder(OWN, expected, { ...helloOf(2), incarnation: 'x' })?.code, 'MemberIdMismatch');
  assert.equal(refuseResponder(OWN, expected, { ...helloOf(2), clusterId: 'x' })?.code, 'ClusterIdMismatch');
});

function refused(theirs: Hello): ReturnType<typeof refuseCaller> {
  return refuseCaller(OWN, ROSTER, theirs, EXPECTED);
}
