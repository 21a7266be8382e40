import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { entriesOf, type Renaming } from './entries.ts';
import { recordsOf } from './records.ts';

/** Returns `KEY=VALUE` for each entry. The result must not depend on where the chunks end. */
async function read(input: string | Buffer, renaming: Renaming = {}): Promise<string[]> {
  const bytes = Buffer.from(input);
  const readIn = async (size: number): Promise<string[]> => {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    );
    const shown: string[] = [];
    for await (const { key, value, isLeased, hasFlags } of entriesOf(
      recordsOf(Readable.from(chunks), 'f'),
      'f',
      renaming,
    ))
      shown.push(`${key.toString()}=${value.toString()}${isLeased ? ' leased' : ''}${hasFlags ? ' flags' : ''}`);
    return shown;
  };
  const whole = await readIn(1 << 20);
  assert.deepEqual(await readIn(3), whole);
  return whole;
}

const ITEMS = '{"key":"a/1","value":"\ufeffgrüße\\r\\n"}\n{"key_base64":"YS8y","value":"","lease":"7"}\n';
const EXPORT = `{"quorate_export":1,"prefix":"a/","revision":3}\n${ITEMS}{"quorate_export_end":true}\n`;
const VALUE = Buffer.from('\ufeffgrüße\r\n').toString('base64');
const ETCD = `{"header":{"cluster_id":14841639068965178418,"revision":3},"kvs":[{"key":"YS8x","value":"${VALUE}"},{"key":"YS8y","lease":7587862072907184151}],"count":2}\n`;
const CONSUL = `[\n\t{\n\t\t"key": "a/1",\n\t\t"flags": 0,\n\t\t"value": "${VALUE}"\n\t},\n\t{"key": "a/2", "flags": 42, "value": ""}\n]\n`;

const savings: Readonly<Record<string, (text: string) => Buffer>> = {
  'UTF-8': (text) => Buffer.from(text),
  'a byte order mark and CRLF': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'UTF-16, as PowerShell redirects it': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'),
  'big-endian UTF-16 without a mark': (text) => Buffer.from(text, 'utf16le').swap16(),
  'blank lines and no final newline': (text) => Buffer.from(`\n${text.replaceAll('\n', ' \n\n').trimEnd()}`),
};

for (const [how, save] of Object.entries(savings)) {
  test(`every format is read with ${how}`, async () => {
    for (const text of [EXPORT, ITEMS, ETCD])
      assert.deepEqual(await read(save(text)), ['a/1=\ufeffgrüße\r\n', 'a/2= leased']);
    assert.deepEqual(await read(save(CONSUL)), ['a/1=\ufeffgrüße\r\n', 'a/2= flags']);
  });
}

test('the output for a prefix without keys is valid', async () => {
  for (const text of ['[]', '{"header":{"revision":1}}', EXPORT.replace(ITEMS, '')])
    assert.deepEqual(await read(text), []);
});

test('the new prefix replaces that of an export, and is prepended otherwise', async () => {
  const keys = async (text: string, renaming: Renaming) => (await read(text, renaming)).map((one) => one.split('=')[0]);
  assert.deepEqual(await keys(EXPORT, { toPrefix: 'b/' }), ['b/1', 'b/2']);
  assert.deepEqual(await keys(ETCD, { toPrefix: 'b/' }), ['b/a/1', 'b/a/2']);
  assert.deepEqual(await keys(ETCD, { fromPrefix: 'a/', toPrefix: '' }), ['1', '2']);
  await assert.rejects(
    read(ETCD, { fromPrefix: 'c', toPrefix: '' }),
    /f, line 1, entry 1: key 'a\/1' does not start with 'c'/,
  );
});

test('a file that is cut at any byte is rejected', async () => {
  for (const text of [EXPORT, ETCD, CONSUL]) {
    const bytes = Buffer.from(text.trimEnd());
    for (let length = 0; length < bytes.length; length++)
      await assert.rejects(read(bytes.subarray(0, length)), /^UserError: f.*(?:truncated|is empty)/);
  }
});

test('a mistake is reported with its position', async () => {
  const mistakes: [string | Buffer, RegExp][] = [
    [`${ITEMS}{"key":"b" "value":"c"}`, /f, line 3, column 12: invalid JSON \(expected ','\)/],
    [`${ITEMS}{"key":"b"}`, /f, line 3: 'value' is missing/],
    [`${ITEMS}{"key":"b","value":5}`, /f, line 3: 'value' must be a string/],
    ['{"key":"","value":""}', /f, line 1: the key is empty/],
    ['{"key":"a","value":"\\ud800"}', /unpaired surrogate/],
    ['{"key":"a","value":"b","value_base64":"Yw=="}', /not both/],
    [ETCD.replace('YS8y', 'a b'), /f, line 1, entry 2: 'key' is not base64/],
    ['[{"key":"YQ==","value":"YQ=="}]', /entry 1: 'flags' is missing.* add "flags": 0/],
    ['"text"', /expected an object/],
    [Buffer.from('\n\n{"key":"a","value":"grüße"}', 'latin1'), /f, line 3: the text is not valid UTF-8/],
    [EXPORT.replace(':1,', ':2,'), /newer version/],
    [`${EXPORT.split('\n')[0]}\n${EXPORT}`, /line 2: .* the previous one is truncated/],
  ];
  for (const [input, message] of mistakes) await assert.rejects(read(input), message);
});
