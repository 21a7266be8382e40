import assert from 'node:assert/strict';
import { test } from 'node:test';
import { read, readWarnings, savings } from './testing/read.ts';

const named = { name: 'app.properties' };

test('a .properties file has the values that Java reads, however it was saved', async () => {
  const lines = [
    '! comment \\',
    'db.url = jdbc\\:mysql\\://db',
    'two\\ words: Gr\\u00fcße \\ud83d\\ude00',
    'list=a,\\',
    '    b',
    'path=C:\\\\users\\\\',
    'literal="$HOME" #1\\ ',
    'none= ',
  ];
  const expected = [
    'db.url=jdbc:mysql://db',
    'two words=Grüße 😀',
    'list=a,b',
    'path=C:\\users\\',
    'literal="$HOME" #1 ',
    'none=',
  ];
  const text = lines.join('\n');
  // That variant also adds trailing spaces, which belong to the values.
  const { 'blank lines and no final newline': _, ...encodings } = savings;
  for (const [how, save] of Object.entries(encodings)) assert.deepEqual(await read(save(text), named), expected, how);
  assert.deepEqual(await read(text, { format: 'properties' }), expected);
  assert.equal(await readWarnings(text, named), '');
});

test('a mistake is rejected with its line', async () => {
  for (const [text, message] of [
    ['a=1\\\n2\n\na=3', /line 4: 'a' is already set on line 1/],
    ['a=C:\\users', /four hexadecimal digits/],
    ['a=\\ud83d', /unpaired surrogate/],
    ['=1', /empty name/],
    ['a\u00a0= 1', /no-break space/],
    ['a=1\n#---\nb=2', /line 3: a second document/],
  ] as const)
    await assert.rejects(read(text, named), message);
  assert.deepEqual(await read('#---\na=1\n#------\nb=2\n#---\n', named), ['a=1', 'b=2']);
});

test('continued lines are joined before they are parsed', async () => {
  assert.deepEqual(await read('gr\\u\\\n00fcn=s\\u00\\\r\n  fcß\\\\\\\n n', named), ['grün=süß\\n']);
  assert.deepEqual(await read('a=1\n\\\n\n  \\\n#disabled=1\nb=2', named), ['a=1', 'b=2']);
});

test('a name can repeat with the same value', async () => {
  assert.deepEqual(await read('a=ü\nb=2\na : \\u00fc', named), ['a=ü', 'b=2']);
  await assert.rejects(read('Shop:A=1\nShop:B=1', named), /line 2: 'Shop' is already set on line 1, to a different/);
});

test('only comments can have another encoding', async () => {
  const bytes = (text: string) => Buffer.from(text, 'latin1');
  // The second comment is Shift JIS, and its last byte is a backslash in ASCII.
  const commented = bytes('# donn\xe9es\r\na=\xc3\xbc\r\n ! \x95\x5c\r\nb=\\ufffd\r\n# caf\xe9');
  for (const options of [named, { format: 'properties' }] as const)
    assert.deepEqual(await read(commented, options), ['a=ü', 'b=\ufffd']);
  for (const pair of ['a=caf\xe9', 'caf\xe9=1', 'a=1\\\n# caf\xe9\n'])
    await assert.rejects(read(bytes(`# \xe9\n${pair}`), named), /line 2: the input is not UTF-8/);
  await assert.rejects(read(bytes('{"a":"\xe9"}'), named), /not UTF-8/);
  assert.deepEqual(await read('a=\ufffd', named), ['a=\ufffd']);
});

test('valid text with a surprising result causes a warning', async () => {
  for (const [text, entry, warning] of [
    ['a=C:\\data', 'a=C:data', /loses a backslash/],
    ['a=1 ', 'a=1 ', /keeps the spaces/],
    ['a=\u00a01', 'a=\u00a01', /no-break space/],
    ['a="1"', 'a="1"', /keeps the quotes/],
    ['separator=\\\nb=2', 'separator=b=2', /includes the next line/],
    ['a=C:\\temp\\\r\nb.c = 2', 'a=C:\tempb.c = 2', /includes the next line/],
    ['My settings', 'My=settings', /no '=' or ':'/],
  ] as const) {
    assert.deepEqual(await read(text, named), [entry]);
    assert.match(await readWarnings(text, named), warning);
  }
});

test('a deliberately continued list of settings causes no warning', async () => {
  for (const text of ['a=\\\n  b=1', 'a=b=1,\\\nc=2', 'a=-Db=1 \\\n-Dc=2', 'a=db?\\\nb=1&\\\nc=2', 'a=\\\nhttp://db'])
    assert.equal(await readWarnings(text, named), '', text);
});

test("text that is only guessed to be a .env file keeps Java's escapes, with a warning", async () => {
  for (const text of ['url=jdbc\\:mysql', 'a=b\\=c', 'a=Gr\\u00fc']) {
    assert.deepEqual(await read(text), [text]);
    assert.match(await readWarnings(text), /line 1: .*--format properties/);
    assert.equal(await readWarnings(text, { format: 'env' }), '');
    assert.equal(await readWarnings(text, { name: 'prod.env' }), '');
  }
  assert.equal(await readWarnings("A=C:\\users\\new\nB='a\\:b'"), '');
});
