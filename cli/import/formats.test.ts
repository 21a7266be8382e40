// @test {"suite": "integration"}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import fc from '../../test/fast-check.ts';
import { read, readWarnings, savings } from './testing/read.ts';

const files = [
  '{\n\t"db": {\n\t\t"version": 1.10,\n\t\t"tls": "no"\n\t},\n\t"none": "",\n\t"id": "007",\n\t"header": "grüße\\n#"\n}\n',
  '# Settings\ndb:\n  version: 1.10 # pinned\n  tls: no\nnone:\nid: 007\nheader: "grüße\\n#"\n',
  '# Settings\ndb/version=1.10 # pinned\nexport db/tls = no\nnone=\nid=\'007\'\nheader="grüße\\n#"\n',
];

for (const [how, save] of Object.entries(savings)) {
  test(`JSON, YAML and .env give the same keys with ${how}`, async () => {
    for (const text of files)
      assert.deepEqual(await read(save(text)), ['db/version=1.10', 'db/tls=no', 'none=', 'id=007', 'header=grüße\n#']);
  });
}

test('a JSON object has the text that JSON.parse reads', async () => {
  const text = fc.oneof(fc.string({ minLength: 1 }), fc.string({ unit: 'binary', minLength: 1 }));
  await fc.assert(
    fc.property(fc.dictionary(text, text, { minKeys: 1 }), fc.constantFrom('', ' ', '\t'), async (object, indent) => {
      const expected = Object.entries(object).map((pair) => pair.join('='));
      assert.deepEqual(await read(indent + JSON.stringify(object, null, indent), { format: 'json' }), expected);
    }),
  );
});

test('long numbers, multiline values and single quotes are exact', async () => {
  assert.deepEqual(await read('{"a":12345678901234567890,"b":1E3}'), ['a=12345678901234567890', 'b=1E3']);
  assert.deepEqual(await read('a: |\r\n  x\r\n  y\r\n'), ['a=x\ny\n']);
  assert.deepEqual(await read('A="x\r\nB=y"\r\nC=\'$x #\\n\'\r\nD=C:\\new'), ['A=x\nB=y', 'C=$x #\\n', 'D=C:\\new']);
});

test('a list is one JSON value, whose numbers keep their digits', async () => {
  const list = '[1.10,12345678901234567890,-0,1E3,"1",true,null,[],{"2":{},"1":"ü\\n"}]';
  assert.deepEqual(await read(`{"a": ${list.replaceAll(',', ', ')}, "b": []}`), [`a=${list}`, 'b=[]']);
  const yaml = 'x: &x {p: 80}\na:\n  - [007, 0x1F, .5, no, True, ~, !!str 5]\n  -\n  - <<: *x\n    q:\n';
  assert.deepEqual(await read(yaml), ['x/p=80', 'a=[["007","0x1F",".5","no",true,null,"5"],null,{"p":80,"q":null}]']);
  await fc.assert(
    fc.property(fc.array(fc.jsonValue({ maxDepth: 2 }), { maxLength: 3 }), async (a) => {
      assert.deepEqual(await read(JSON.stringify({ a }, null, 1)), [`a=${JSON.stringify(a)}`]);
    }),
  );
});

test('null is an empty value, also before a line that is commented out', async () => {
  assert.deepEqual(await read('{"a":null,"b":"null"}'), ['a=', 'b=null']);
  const yaml = 'a: ~\nb:\n#port: 1\nc:\n  #port: 1\nnull: NULL\nd: # none\n#e: 1';
  assert.deepEqual(await read(yaml), ['a=', 'b=', 'c=', 'null=', 'd=']);
});

test('an error response needs --format in a pipe, and causes a warning in a named file', async () => {
  for (const body of [
    '{"error":{"code":"key_not_found","message":"no such key"}}',
    '{"code":16,"message":"invalid auth token"}',
    '{"errors":["permission denied"]}',
    '{"title":"Not Found","status":404}',
  ]) {
    await assert.rejects(read(body, { isPipe: true }), /an error response.*--format json/);
    assert.match(await readWarnings(body), /an error response.*--fail/);
    assert.equal(await readWarnings(body, { format: 'json', isPipe: true }), '');
  }
  for (const settings of ['{"message":"hi"}', '{"error":"red","ok":"green"}', '{"error":{"color":"red"}}'])
    await read(settings, { isPipe: true });
});

test('a comment in JSON is named as the cause, wherever it is', async () => {
  const long = `{"a": "${'x'.repeat(65_525)}",\n// note\n"b": 1}`;
  for (const input of [
    '{\n  // note\n  "a": 1}',
    '{"a": 1 /* x */}',
    '{"a": /**/ 1}',
    '{"a": 1}\n# x',
    '/*\n*/{}',
    long,
  ])
    await assert.rejects(read(input), /comment/, input.slice(0, 30));
  await assert.rejects(read('{"a": "http://x" "b": "#1", "c": 12345678}'), /invalid JSON/);
  await assert.rejects(read('{"a": "//x'), /truncated/);
  assert.deepEqual(await read('/*: index.html'), ['/*=index.html']);
});

test('one run reports all problems, up to 20', async () => {
  const linesOf = (input: string) =>
    read(input).then(
      () => assert.fail('the input was accepted'),
      ({ message }: Error) => message.split('\n').map((line) => /line (\d+)/.exec(line)?.[1] ?? line),
    );
  assert.deepEqual(await linesOf('a: #fff\nb:\n  - !x 1\n  - *y\nb: 2\n---\nc: 1'), ['1', '3', '4', '5', '7']);
  assert.deepEqual(await linesOf('A=$B\nB=1\nC\nB=2'), ['1', '3', '4']);
  assert.deepEqual(await linesOf('{"key":"a"}\n{"key":"b","value":1}\n{"key"'), ['1', '2', '3']);
  for (const line of ['a: #fff\n', 'A=$B\n', '{"key":"a"}\n'])
    assert.deepEqual((await linesOf(line.repeat(99))).slice(20), ['only the first 20 problems are shown']);
});

test('aliases and merge keys are resolved', async () => {
  const text = 'a: &a {x: &one 1, y: 2}\nb:\n  y: *one\n  <<: [*a, {x: 3}]\n';
  assert.deepEqual(await read(text), ['a/x=1', 'a/y=2', 'b/x=1', 'b/y=1']);
});

test('--format and the file name decide where the content cannot', async () => {
  const entry = '{"key":"a","value":"b"}';
  assert.deepEqual(await read(entry, { format: 'json' }), ['key=a', 'value=b']);
  for (const name of ['prod.env', 'keys.yaml']) assert.deepEqual(await read(entry, { name }), ['a=b']);
  assert.deepEqual(await read('{a: b}', { name: 'F.YML' }), ['a=b']);
  await assert.rejects(read('a=1,b', { name: 'f.csv' }), /unknown format/);
});

test('a TOML or INI file is refused by its name, unless the format is given', async () => {
  for (const name of ['f.toml', 'F.INI']) {
    for (const text of ['a = [1]', '[db]\nhost = "a"', '[1]', '', Buffer.from('; größe', 'latin1')])
      await assert.rejects(read(text, { name }), /in (TOML|INI) format, .* JSON or YAML object, a .env or .properties/);
    assert.deepEqual(await read('a=1', { name, format: 'properties' }), ['a=1']);
  }
});

test('ambiguous and unsupported input is rejected with its cause', async () => {
  const mistakes: [string | Buffer, RegExp][] = [
    ['a:\n  - #fff\n', /line 2: .*'#' starts a comment/],
    ['a: 1\n[b]: 1', /line 2: the name is an object or a list/],
    ['{"revision":1,"items":[],"count":0,"more":false}', /use quorate export/],
    ['a: #fff\nb: 1', /'#' starts a comment/],
    ['a: &Xy7\nb: 1', /'&' starts an anchor/],
    ['a: !vault x', /tag/],
    ['a: !!omap [x: 1]', /'a' has a YAML tag/],
    ['a: &a {b: *a}', /alias without an earlier anchor/],
    ['a: {{ x }}', /quote|no value/],
    ['a:\n\u00a0 b: 1', /invisible character/],
    ['a:\n\tb: 1', /line 2: invalid YAML/],
    ['a: 1\na: 2', /line 2: 'a' appears twice/],
    ['a/b: 1\na:\n  b: 2', /line 3: key 'a\/b' is already set on line 1/],
    ['a: 1\n---\nb: 2', /second document/],
    ['{"a":1}\n{"b":2}', /line 2: a second JSON value/],
    ['# keys\n{"key": "a", "value": "b"}', /starts with a comment/],
    ['// keys\n{"a": 1}', /starts with a comment/],
    ['```json\n{"a": 1}\n```', /code fence/],
    ['{"a": 1,}', /trailing comma/],
    ['a:\n  b:\u00a01\n  c: 2', /no-break space/],
    ['a:\n  b:\u00a01', /no-break space/],
    ['{}', /has no keys/],
    ['A="1\n2"\nB', /line 3: expected NAME=VALUE/],
    ['A=1\nA=2', /already set on line 1/],
    ['A=pass#word', /'#'/],
    [`A='it's $5'`, /cannot contain an apostrophe.*JSON/],
    ['A="$HOME"', /does not expand variables: replace the variable with its value/],
    ['A="a\\"b"', /backslash/],
    ['A="open\nB="2"', /no closing quote/],
    [Buffer.from('A=café', 'latin1'), /not UTF-8/],
    ['key,value\na,1\n', /unknown format.*put KEY < FILE/],
    ['app/color\ngreen\n', /etcdctl get -w json/],
    ['[section]\na=1', /import reads/],
    [gzipSync('{}'), /not UTF-8.*decompress/],
    [Buffer.from('A=1', 'utf16le'), /line 1: the input is not UTF-8/],
    ['A=1\nB=\0', /line 2: the input is not UTF-8/],
    [Buffer.alloc(32), /snapshot restore/],
  ];
  for (const [input, message] of mistakes) await assert.rejects(read(input), message, String(input));
});

test('an object that is too large for memory is rejected', async () => {
  await assert.rejects(read('a: 1\n'.repeat(1_000_000)), /exceeds 4 MiB/);
  const levels = Array.from({ length: 40 }, (_, n) => `n${n + 1}: &n${n + 1} {a: *n${n}, b: *n${n}}\n`);
  await assert.rejects(read(`n0: &n0 {}\n${levels.join('')}`), /too large once its aliases/);
  const lists = Array.from({ length: 40 }, (_, n) => `- &n${n + 1} [*n${n}, *n${n}]\n`);
  await assert.rejects(read(`a:\n- &n0 []\n${lists.join('')}`), /too large once its aliases/);
});
