import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DamagedRecord } from '../commands/errors.ts';
import { everyCommand } from '../testing/every-command.ts';
import type { Command } from '../types.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { readCommand, writeCommand } from './command-codec.ts';

/** The encodings used by release 0.1.0 and later. A new command adds a line, and existing lines must never change. */
const RELEASED = `
Put 01030000000000000007016b0176
Put 010c016b00
DeleteRange 0201016b016c01
Range 0300016b0d03030201c8010000
Txn 040300016b0000017600016b02030100016b03040000000000000007010201016b016c0101040000010300016b0d03030201c8010000
Compact 05ac02
LeaseGrant 0600000000000000073c
LeaseRevoke 070000000000000007
LeaseExpire 0801000000000000000705
LeaseCheckpoint 0901000000000000000732
ChangeMembership AddLearner 0a0400016e03683a310169
ChangeMembership AddUnclaimed 0a040403683a31
ChangeMembership UpdateAddress 0a04050203683a31
ChangeMembership Publish 0a040702016e010175
ChangeMembership Promote 0a040102
ChangeMembership Remove 0a040202
ChangeMembership ReplaceVoters 0a0403020203
RaiseFormat 0b02
ChangeAuth Enable 0c00107b22746f6b656e4b6579223a2274227d
ChangeAuth Disable 0c01027b7d
ChangeAuth AddUser 0c02207b226e616d65223a2275222c2270617373776f726448617368223a6e756c6c7d
ChangeAuth DeleteUser 0c030c7b226e616d65223a2275227d
ChangeAuth ChangePassword 0c041f7b226e616d65223a2275222c2270617373776f726448617368223a2268227d
ChangeAuth GrantRole 0c05177b226e616d65223a2275222c22726f6c65223a2272227d
ChangeAuth RevokeRole 0c06177b226e616d65223a2275222c22726f6c65223a2272227d
ChangeAuth AddRole 0c070c7b226e616d65223a2272227d
ChangeAuth DeleteRole 0c080c7b226e616d65223a2272227d
ChangeAuth GrantPermission 0c09477b226e616d65223a2272222c227065726d697373696f6e223a7b227269676874223a2252656164222c226b6579223a2261773d3d222c2272616e6765456e64223a6e756c6c7d7d
ChangeAuth RevokePermission 0c0a297b226e616d65223a2272222c226b6579223a2261773d3d222c2272616e6765456e64223a6e756c6c7d
MarkCorrupt 0d010102
MarkOverQuota 14010102
NoteTime 0ee807d00f
Replay 0f026332ac02ae02ad020100000000000000073c0100000000000000080202016b00000000000000070703017601016c
Replay 13026332ae02af02000000000101
Follow 100102633201447b226973456e61626c6564223a66616c73652c227265766973696f6e223a312c22746f6b656e4b6579223a22222c227573657273223a5b5d2c22726f6c6573223a5b5d7d
Follow 100200ae0200
Follow 10050263320000
Replicate Attach 12d00f297b226b696e64223a22417474616368222c22736f75726365223a226332222c2265706f6368223a317d
SetLimit 11057465616d2f6400c801
RaiseRevision 1580c0bdb1a48005
Increment 1600016b01ac02
Increment 1603016b0001006400000000000000073c
`;

test('each command encodes and decodes as in the logs of released versions', () => {
  const lines = everyCommand.map((command) => `${nameOf(command)} ${bytesOf(command).toString('hex')}`);
  assert.deepEqual(lines, RELEASED.trim().split('\n'));
  for (const command of everyCommand) assert.deepEqual(readCommand(new ByteReader(bytesOf(command))), command);
});

test('a put that both keeps and sets its value or lease is rejected as corrupt', () => {
  const [keepsValue, keepsLease, lease] = ['04', '09', '0000000000000007'];
  for (const bytes of [`01${keepsValue}016b0176`, `01${keepsLease}${lease}016b0176`]) {
    assert.throws(() => readCommand(new ByteReader(Buffer.from(bytes, 'hex'))), DamagedRecord);
  }
});

function nameOf(command: Command): string {
  return 'change' in command ? `${command.kind} ${command.change.kind}` : command.kind;
}

function bytesOf(command: Command): Buffer {
  const writer = new ByteWriter(64);
  writeCommand(writer, command);
  return writer.finish();
}
