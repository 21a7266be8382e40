import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { longIntegerOf, parseDocument, splitDocuments } from './json-documents.ts';

const split = (text: string) => Array.from(splitDocuments(text), (document) => document.text);

test('concatenated objects are split regardless of formatting', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.dictionary(fc.string(), fc.jsonValue())),
      fc.constantFrom('', '\n', ' \r\n '),
      (list, gap) => {
        const texts = list.map((one) => JSON.stringify(one));
        assert.deepEqual(split(gap + texts.join(gap) + gap), texts);
      },
    ),
  );
});

test('64-bit integers are parsed exactly', () => {
  const parsed = parseDocument('{"ID":4743856030204780040,"a" :\n-9223372036854775808 ,"b":18446744073709551615}');
  assert.deepEqual(Object.values(parsed as object).map(longIntegerOf), [
    '4743856030204780040',
    '-9223372036854775808',
    '18446744073709551615',
  ]);
});

test('other numbers, and digits inside strings, stay as they are', () => {
  const strings = ['{"ID":4743856030204780040}', ':4743856030204780040,', '4743856030204780040'];
  const text = `{"a":4743856030204780040.5,"b":4743856030204780040e1,"c":7,"d":${JSON.stringify(strings)}}`;
  assert.deepEqual(parseDocument(text), JSON.parse(text));
});

test('invalid JSON is rejected', () => {
  for (const text of ['{', '}', '{} {', 'x', '{}x', '"', '{"a":}', '}{', '{"a":04743856030204780040}'])
    assert.throws(() => split(text).map(parseDocument), SyntaxError, text);
});
