import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeUtf8, documentText } from './utf8.ts';

const TEXT = 'name: Gr\u00fc\u00dfe \u{1f600}\n';

test('a document decodes to the same text regardless of encoding and line endings', () => {
  const utf16 = Buffer.from(`\ufeff${TEXT}`, 'utf16le');
  const saved = {
    'UTF-8': Buffer.from(TEXT),
    'UTF-8 with a byte order mark': Buffer.from(`\ufeff${TEXT}`),
    'UTF-16': utf16,
    'UTF-16, big endian': Buffer.from(utf16).swap16(),
    'with Windows line endings': Buffer.from(TEXT.replace('\n', '\r\n')),
    'with classic Mac line endings': Buffer.from(TEXT.replace('\n', '\r')),
  };
  for (const [how, bytes] of Object.entries(saved)) assert.equal(documentText(bytes, 'it'), TEXT, how);
  assert.equal(documentText(Buffer.alloc(0), 'it'), '');
});

test('invalid text is rejected', () => {
  const refused = { message: 'the file is not UTF-8: convert it to UTF-8' };
  assert.throws(() => decodeUtf8(Buffer.from('Gr\u00fc\u00dfe', 'latin1'), 'the file'), refused);
  for (const bytes of [
    Buffer.from('Gr\u00fc\u00dfe', 'latin1'),
    Buffer.from('{}', 'utf16le'),
    Buffer.from([0xff, 0xfe, 0x41]),
    Buffer.from([0xff, 0xfe, 0x00, 0xd8]),
  ]) {
    assert.throws(() => documentText(bytes, 'the file'), refused);
  }
});

test('decodeUtf8 preserves a byte order mark', () => {
  assert.equal(decodeUtf8(Buffer.from('\ufeffa'), 'it'), '\ufeffa');
});
