import assert from 'node:assert/strict';
import test from 'node:test';
import fc from '../../../test/fast-check.ts';
import { parseDocuments } from './json-documents.ts';

test('concatenated objects are split regardless of formatting', () => {
  fc.assert(
    fc.property(
      fc.array(fc.dictionary(fc.string(), fc.jsonValue())),
      fc.constantFrom('', '\n', ' \r\n '),
      (list, gap) => {
        const texts = list.map((one) => JSON.stringify(one));
        const documents = parseDocuments(gap + texts.join(gap) + gap);
        assert.deepEqual(
          documents.map((one) => JSON.parse(JSON.stringify(one, withoutBigints))),
          texts.map((text) => JSON.parse(text)),
        );
      },
    ),
  );
});

test('integers of any size are parsed exactly', () => {
  const text = '{"ID":4743856030204780040,"a":[-9223372036854775808,9007199254740991,1.5,1e300,"9007199254740993"]}';
  const [document] = parseDocuments(text);
  const a = [-9223372036854775808n, 9007199254740991, 1.5, 1e300, '9007199254740993'];
  assert.deepEqual(document, { ID: 4743856030204780040n, a });
});

test('invalid JSON is rejected', () => {
  for (const text of ['{', '}', '{} {', 'x', '{}x', '"', '{"a":}', '}{'])
    assert.throws(() => parseDocuments(text), text);
});

function withoutBigints(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value;
}
