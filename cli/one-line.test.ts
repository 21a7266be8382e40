import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../test/fast-check.ts';
import { inOneLine } from './one-line.ts';

test('text without control characters is printed as it is', () => {
  for (const text of ['', 'plain', 'a\\nb', '"quoted"', 'grüße 你好 🎉', ' spaces '])
    assert.equal(inOneLine(text), text);
});

test('all other text is a JSON string in one line without tabs', () => {
  assert.equal(inOneLine('name: web\nport:\t80\n'), '"name: web\\nport:\\t80\\n"');
  const controls = fc.constantFrom('\n', '\r', '\t', '\0', '\u001b', '\u007f', '\u0085', '\u2028', '\u2029');
  fc.assert(
    fc.property(
      fc.string({ unit: 'grapheme' }),
      controls,
      fc.string({ unit: 'grapheme' }),
      (before, control, after) => {
        const text = before + control + after;
        const shown = inOneLine(text);
        assert.doesNotMatch(shown, /[\p{Cc}\u2028\u2029]/u);
        assert.equal(JSON.parse(shown), text);
      },
    ),
  );
});
