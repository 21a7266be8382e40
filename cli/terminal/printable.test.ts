import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../../test/fast-check.ts';
import { escapeHidden, printable } from './printable.ts';

test('ordinary text is printed as it is', () => {
  for (const text of ['', 'plain', 'a\\nb', '{"a": "b"}', 'grüße 你好 🎉', '❤️ 👩🏽‍💻'])
    for (const isTerminal of [false, true]) assert.equal(printable(Buffer.from(text), isTerminal), text);
});

test('a pipe gets invisible characters unchanged, and a terminal shows them', () => {
  const cases = [
    ['a\u200bb', '"a\\u200bb"'],
    ['\u202egpj.exe', '"\\u202egpj.exe"'],
    ['a\u00a0b', '"a\\u00a0b"'],
    ['a\u200db', '"a\\u200db"'],
    ['\ufeffa', '"\\ufeffa"'],
    ['a\u{e0041}', '"a\\udb40\\udc41"'],
    ['a ', '"a "'],
    ['"a\\nb"', '"\\"a\\\\nb\\""'],
  ] as const;
  for (const [text, shown] of cases) {
    assert.equal(printable(Buffer.from(text), false), text);
    assert.equal(printable(Buffer.from(text), true), shown);
  }
});

test('invalid UTF-8 shows its bytes', () => {
  const bytes = Buffer.concat([Buffer.from('ü'), Buffer.of(0xff, 0xc3)]);
  assert.equal(printable(bytes, true), '"ü\\xff\\xc3"');
  assert.equal(printable(bytes, false), '"ü\\udcff\\udcc3"');
});

test('in a pipe, text with control characters is a JSON string in one line without tabs', async () => {
  assert.equal(printable('name: web\nport:\t80\n', false), '"name: web\\nport:\\t80\\n"');
  const controls = fc.constantFrom('\n', '\r', '\t', '\0', '\u001b', '\u007f', '\u0085', '\u2028', '\u2029');
  const graphemes = fc.string({ unit: 'grapheme' });
  await fc.assert(
    fc.property(graphemes, controls, graphemes, (before, control, after) => {
      const text = before + control + after;
      const shown = printable(text, false);
      assert.doesNotMatch(shown, /[\p{Cc}\u2028\u2029]/u);
      assert.equal(JSON.parse(shown), text);
    }),
  );
});

test('on a terminal, different bytes never look the same', () => {
  const pieces = ['a', 'n', ' ', '"', '\\', '\n', 'xff', '\u200b', '\ufffd'].map((text) => Buffer.from(text));
  pieces.push(Buffer.of(0xff), Buffer.of(0xfe));
  const keysOf = (length: number): Buffer[] =>
    length === 0
      ? [Buffer.alloc(0)]
      : keysOf(length - 1).flatMap((key) => pieces.map((one) => Buffer.concat([key, one])));
  const keys = [1, 2, 3, 4].flatMap(keysOf);
  const looks = keys.map((key) => printable(key, true).replaceAll('\u200b', '').trim());
  assert.equal(new Set(looks).size, keys.length);
});

test('a message keeps its own layout, and nothing else that moves the cursor', () => {
  assert.equal(escapeHidden("no\tkey 'a\x1b[2J\n'", false, '\t'), "no\tkey 'a\\u001b[2J\\n'");
});
