// @test {"suite": "core", "needs": []}

/** Tests how the console compares values and escapes text. */
import assert from 'node:assert/strict';
import test from 'node:test';

const { compareValues } = (await import(import.meta.resolve('../../node/console/text/compare.js'))) as {
  compareValues(
    older: Uint8Array,
    newer: Uint8Array,
    origin?: Uint8Array,
  ): { count: number; theirCount: number; lines: string[] } | null;
};
const { visible, disambiguate } = (await import(import.meta.resolve('../../node/console/text/visible-text.js'))) as {
  visible(text: string): string;
  disambiguate(names: string[]): string[];
};

const compare = (older: string, newer: string) => compareValues(Buffer.from(older), Buffer.from(newer))?.lines ?? null;

test('a difference has the changed lines and two lines of context', () => {
  const ofLetters = (older: string, newer: string) =>
    compare(older.split('').join('\n'), newer.split('').join('\n'))?.join('|');
  assert.equal(ofLetters('abcdefghijklm', 'abcXefghijkm'), '…|  b|  c|- d|+ X|  e|  f|…|  j|  k|- l|  m');
  assert.equal(ofLetters('aa', 'aaa'), '  a|  a|+ a');
  assert.equal(ofLetters('abc', 'cab'), '+ c|  a|  b|- c');
  assert.equal(ofLetters('abc', 'abc'), '');
});

test('two distant edits in a long value are two changes, also within one line', () => {
  const flags = Object.fromEntries(Array.from({ length: 5000 }, (_, at) => [`flag${at}`, 0]));
  const lines = compare(JSON.stringify({ ...flags, flag1: 1 }), JSON.stringify({ ...flags, flag4998: 1 }));
  assert.deepEqual(
    lines?.filter((line) => /^[-+]/.test(line)),
    ['-   "flag1": 1,', '+   "flag1": 0,', '-   "flag4998": 0,', '+   "flag4998": 1,'],
  );
  const [middle, shown] = ['x'.repeat(5000), `${'x'.repeat(40)}…${'x'.repeat(40)}`];
  assert.deepEqual(compare(`a${middle}b`, `c${middle}d`), [`- a${shown}b`, `+ c${shown}d`]);
});

test("another client's changes come first, whether it has added, removed or replaced lines", () => {
  const ofLetters = (...[stored, mine, origin]: [string, string, string]) => {
    const bytesOf = (letters: string) => Buffer.from(letters.split('').join('\n'));
    const { count, theirCount, lines } = compareValues(bytesOf(stored), bytesOf(mine), bytesOf(origin))!;
    return [count, theirCount, lines.filter((line) => /^[-+]/.test(line)).join('|')];
  };
  assert.deepEqual(ofLetters('abcXe', 'Mbcde', 'abcde'), [2, 1, '- X|+ d|- a|+ M']);
  assert.deepEqual(ofLetters('abcdXe', 'Mbcde', 'abcde'), [2, 1, '- X|- a|+ M']);
  assert.deepEqual(ofLetters('abce', 'Mbcde', 'abcde'), [2, 1, '+ d|- a|+ M']);
  assert.deepEqual(ofLetters('aXcde', 'MXcde', 'abcde'), [1, 0, '- a|+ M'], 'the user has merged the change');
});

test('single-line JSON with a final newline is compared by property', () => {
  assert.deepEqual(compare('{"a":1,"b":2}\n', '{"a":3,"b":2}\n')?.slice(1, 3), ['-   "a": 1,', '+   "a": 3,']);
  assert.deepEqual(compare('[1]\n', '[1]')?.slice(-2), ['- ]\\x0a', '+ ]']);
});

test('a comparison gives up if too many lines differ', () => {
  const many = (mark: string) => Array.from({ length: 3000 }, (_, at) => `${mark}${at}`).join('\n');
  assert.equal(compare(many('a'), many('b')), null);
});

test('long lines share one time limit, after which they are shown whole', (t) => {
  let now = 0;
  t.mock.method(Date, 'now', () => (now += 100));
  const many = (mark: string) => Array.from({ length: 100 }, (_, at) => `${mark}${'x'.repeat(1000)}${at}`);
  const lines = compare(many('ab').join('\n'), many('ba').join('\n'));
  assert.match(lines![1]!, /^- abx+…x+0$/);
  assert.equal(lines!.at(-1), `+ ${many('ba').at(-1)}`);
});

test('a comparison says if it cannot find the changes within a long line', () => {
  const line = 'x'.repeat(5000);
  const lines = compare(`${line}a`, `${'pasted'.repeat(200)}${line}b`);
  assert.match(lines![0]!, /differ too much to compare them by character/);
  assert.equal(lines!.length, 3);
});

test('ordinary spelling is not escaped', () => {
  const persian = 'می\u200cخواهم';
  const indic = ['क्\u200dष', 'ශ්\u200dරී', 'അവന്\u200d'];
  const japanese = ['山田\u3000太郎', '葛\u{e0100}城'];
  const scotland = '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}';
  const emoji = ['❤\ufe0f', '1\ufe0f\u20e3', '👩\u200d💻', scotland];
  for (const text of [persian, 'ภาษา\u200bไทย', ...indic, ...japanese, ...emoji]) assert.equal(visible(text), text);
});

test('the same characters are escaped anywhere else', () => {
  for (const text of [
    'a\u200cb',
    'a\ufe0f',
    '😀\ufe0f',
    '😀\u200d😀',
    'a\u3000',
    'می\u200c',
    'ی\u200c\u200cخ',
    'ی\u202eخ',
  ])
    assert.doesNotMatch(visible(text), /\p{Default_Ignorable_Code_Point}|\u3000/u);
});

test('names that differ only in invisible characters are spelled out', () => {
  const shown = disambiguate(['❤', '❤\ufe0f', '⚠\ufe0f', '山 田', '山\u3000田']);
  assert.deepEqual(shown, ['❤', '❤\\u{fe0f}', '⚠\ufe0f', '山 田', '山\\u{3000}田']);
});
