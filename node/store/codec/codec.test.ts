import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { ANONYMOUS, BY_MEMBER } from '../cluster/auth/proposer.ts';
import { DamagedRecord, UnknownEntry } from '../commands/errors.ts';
import { proposals } from '../testing/arbitraries.ts';
import { put } from '../testing/store-under-test.ts';
import type { Proposal } from '../types.ts';
import { decodeProposal, encodeProposal, stampTime } from './codec.ts';

const example: Proposal = {
  origin: 0xab,
  sequence: 3,
  timeMs: 1000,
  idempotency: { key: 'k', fingerprint: Buffer.alloc(32, 9) },
  command: put('a', 'b', { lease: 7n }),
  proposer: BY_MEMBER,
};

test('a proposal survives an encoding round trip', async () => {
  await fc.assert(
    fc.property(proposals, (proposal) => assert.deepEqual(decodeProposal(encodeProposal(proposal)), proposal)),
  );
});

test('a proposal that is truncated at any byte or has a trailing byte is rejected', async () => {
  await fc.assert(
    fc.property(proposals, (proposal) => {
      const data = encodeProposal(proposal);
      for (let length = 0; length < Math.min(data.length, 300); length += 1) {
        assert.throws(() => decodeProposal(data.subarray(0, length)), DamagedRecord);
      }
      assert.throws(() => decodeProposal(data.subarray(0, -1)), DamagedRecord);
      assert.throws(() => decodeProposal(Buffer.concat([data, Buffer.from([0])])), DamagedRecord);
    }),
    { numRuns: 60 },
  );
});

test('corrupt bytes either decode or fail with a typed error', async () => {
  await fc.assert(
    fc.property(proposals, fc.nat(), fc.integer({ min: 1, max: 255 }), (proposal, at, change) => {
      const data = encodeProposal(proposal);
      data[at % data.length]! ^= change;
      try {
        decodeProposal(data);
      } catch (error) {
        assert.ok(error instanceof DamagedRecord || error instanceof UnknownEntry, String(error));
      }
    }),
  );
});

test('a version, flag or command kind from a later build is distinguished from corruption', () => {
  for (const [at, value] of [
    [0, 2],
    [1, 2],
    [54, 200],
  ] as const) {
    const data = encodeProposal({ ...example, idempotency: { key: 'k', fingerprint: Buffer.alloc(32) } });
    data[at === 54 ? 20 + 1 + 1 + 32 : at] = value;
    assert.throws(() => decodeProposal(data), UnknownEntry);
  }
});

test('the encoding of an entry is stable across builds', () => {
  const fingerprint = '09'.repeat(32);
  const command = `0101${'0000000000000007'}01610162`;
  const expected = `0101${'0000000003e8'}${'0000000000ab'}${'000000000003'}016b${fingerprint}${command}`;
  assert.equal(encodeProposal(example).toString('hex'), expected);
});

test('the leader stamps its time into an encoded proposal at any buffer offset', async () => {
  await fc.assert(
    fc.property(proposals, fc.integer({ min: 0, max: 2 ** 48 - 1 }), (proposal, timeMs) => {
      const wire = Buffer.concat([Buffer.from('xyz'), encodeProposal(proposal)]);
      const data = new Uint8Array(wire.buffer, wire.byteOffset + 3, wire.length - 3);
      stampTime(data, timeMs);
      assert.deepEqual(decodeProposal(data), { ...proposal, timeMs });
    }),
  );
});

test('decoding does not copy values', () => {
  const data = encodeProposal({ ...example, idempotency: null });
  const { command } = decodeProposal(data);
  assert.ok(command.kind === 'Put' && command.value !== 'Keep');
  assert.equal(command.value.buffer, data.buffer);
});

test('an entry names its proposer in a way that every release enforces', () => {
  const compact = { kind: 'Compact', revision: 1 } as const;
  const revoke = { kind: 'LeaseRevoke', id: 1n } as const;
  const header = '00'.repeat(18);
  for (const [hex, proposer, command] of [
    [`0100${header}0501`, BY_MEMBER, compact],
    [`0102${header}000501`, ANONYMOUS, compact],
    [`0102${header}070501`, { kind: 'User', authRevision: 7 }, compact],
  ] as const) {
    const proposal = { origin: 0, sequence: 0, timeMs: 0, idempotency: null, proposer, command };
    assert.equal(encodeProposal(proposal).toString('hex'), hex);
    assert.deepEqual(decodeProposal(Buffer.from(hex, 'hex')), proposal);
  }
  // Earlier releases stored a client's command without an auth revision while authentication was disabled.
  const released = encodeProposal({ ...example, idempotency: null, proposer: BY_MEMBER, command: revoke });
  assert.deepEqual(decodeProposal(released).proposer, ANONYMOUS);
});
