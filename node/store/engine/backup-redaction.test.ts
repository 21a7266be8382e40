import assert from 'node:assert/strict';
import test from 'node:test';
import { randomTokenKey, standInFor, withoutRootRequirement } from '../cluster/auth/token-key.ts';
import { encodeProposal } from '../codec/codec.ts';
import { NO_AUTH } from '../commands/auth-state.ts';
import { everyCommand } from '../testing/every-command.ts';
import type { Command } from '../types.ts';
import { redactEntry } from './backup-redaction.ts';

const keyOf = (byte: number): string => randomTokenKey((count) => Buffer.alloc(count, byte));

function entryOf(command: Command): Buffer {
  const proposer = { kind: 'User', authRevision: 4 } as const;
  return encodeProposal({ origin: 1, sequence: 2, timeMs: 3, idempotency: null, proposer, user: 'root', command });
}

test('a stand-in depends on its key, and keeps the prefix', () => {
  const standIn = standInFor(keyOf(1));
  assert.match(standIn, /^CertsUseRBACStandIn1[\w+/]{56}$/);
  assert.notEqual(standIn, standInFor(keyOf(2)));
  assert.equal(standInFor(withoutRootRequirement(keyOf(1))), withoutRootRequirement(standIn));
});

test('an entry with a signing key gets its stand-in, also if it is redacted twice', () => {
  const commandsWith = (tokenKey: string): Command[] => {
    const auth = { ...NO_AUTH, isEnabled: true, tokenKey };
    return [
      { kind: 'ChangeAuth', change: { kind: 'Enable', tokenKey } },
      { kind: 'Follow', source: 'c2', revision: null, mayLack: false, auth },
      { kind: 'Replicate', wallMs: 1, change: { kind: 'SetUsers', epoch: 1, previous: 1, auth } },
    ];
  };
  const redacted = commandsWith(keyOf(1)).map(entryOf).map(redactEntry);
  assert.deepEqual(redacted, commandsWith(standInFor(keyOf(1))).map(entryOf));
  assert.deepEqual(redacted.map(redactEntry), redacted);
});

test('no other entry changes', () => {
  for (const entry of [Buffer.alloc(0), ...everyCommand.map(entryOf)])
    if (!/"tokenKey":"[^"]/.test(entry.toString())) assert.deepEqual(redactEntry(entry), entry);
});
