import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ProtoReader } from './reader.ts';
import { reflected } from './reflected.ts';

test('both readers reject invalid UTF-8 strings and preserve valid ones', () => {
  const codec = reflected<{ name: string; password: string }>('etcdserverpb.AuthUserAddRequest');
  const message = (text: Buffer): Buffer => Buffer.concat([Buffer.from([0x0a, text.length]), text]);
  const readers = [
    (bytes: Buffer): string => codec.decode(bytes).name,
    (bytes: Buffer): string => {
      const reader = new ProtoReader(bytes);
      reader.tag();
      return reader.string();
    },
  ];
  for (const read of readers) {
    assert.equal(read(message(Buffer.from('gr\u00fcn \u{1f600}'))), 'gr\u00fcn \u{1f600}');
    assert.throws(() => read(message(Buffer.from('gr\u00fcn', 'latin1'))), /not UTF-8|not valid for encoding utf-8/);
  }
});
