import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Renaming } from './renaming.ts';
import { read, readWarnings, savings } from './testing/read.ts';

const ITEMS = '{"key":"a/1","value":"\ufeffgrüße\\r\\n"}\n{"key_base64":"YS8y","value":"","lease":"7"}\n';
const EXPORT = `{"quorate_export":1,"prefix":"a/","revision":3}\n${ITEMS}{"quorate_export_end":true}\n`;
const VALUE = Buffer.from('\ufeffgrüße\r\n').toString('base64');
const ETCD = `{"header":{"cluster_id":14841639068965178418,"revision":3},"kvs":[{"key":"YS8x","value":"${VALUE}"},{"key":"YS8y","lease":7587862072907184151}],"count":2}\n`;
const CONSUL = `[\n\t{\n\t\t"key": "a/1",\n\t\t"flags": 0,\n\t\t"value": "${VALUE}"\n\t},\n\t{"key": "a/2", "flags": 42, "value": ""}\n]\n`;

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
    ['[{"Key":"a","Flags":0,"Value":"YQ=="}]', /entry 1: .*Consul's HTTP API.*key: \.Key/],
    [`${ITEMS}"text"`, /expected an object/],
    [Buffer.from('\n\n{"key":"a","value":"grüße"}', 'latin1'), /f, line 3: the input is not UTF-8/],
    [EXPORT.replace(':1,', ':2,'), /newer version/],
    [`${EXPORT.split('\n')[0]}\n${EXPORT}`, /line 2: .* the previous one is truncated/],
  ];
  for (const [input, message] of mistakes) await assert.rejects(read(input), message);
});

test("Consul's entries are decoded, also without their array", async () => {
  assert.deepEqual(await read('{"key":"a","flags":0,"value":"Z3JlZW4="}'), ['a=green']);
  assert.deepEqual(await read('[{"key":"a","flags":0,"value_base64":"Z3JlZW4"}]'), ['a=green']);
  const withDirectory = '[{"key":"a/","flags":0,"value":null},{"key":"a/b","flags":0,"value":"NQ==","note":""}]';
  assert.deepEqual(await read(withDirectory, { fromPrefix: 'a/', toPrefix: '' }), ['b=5']);
});

test("Consul's entries are not decoded a second time", async () => {
  const lines = (...values: string[]) => values.map((value) => JSON.stringify({ key: 'a', flags: 0, value })).join('');
  assert.deepEqual(await read(lines('8080', '', 'green')), ['a=8080', 'a=', 'a=green']);
  assert.deepEqual(await read(lines('', 'NQ==')), ['a=', 'a=5']);
  for (const values of [
    ['8080', 'true'],
    ['NQ==', 'green'],
    ['/w==', 'NQ=='],
  ])
    await assert.rejects(read(lines(...values)), /base64 or text.*jq -s/);
});

for (const [input, message] of [
  ['[{"key":"a","flags":0,"Value":"NQ=="}]', /'value' is missing, and 'Value' is unknown/],
  ['[{"key":"a","flags":0,"value":"green"}]', /'value' is not base64/],
  ['[{"key":"a","flags":0,"value":""},{"key":"a","flags":0,"value":"","namespace":"b"}]', /entry 2: .*namespaces/],
  ['{"key":"YS8x","create_revision":2,"mod_revision":2,"version":1,"value":"/w=="}', /jq -s/],
  ['{"create_revision":2,"key":"YS8x","mod_revision":2,"value":"NQ==","version":1}', /jq -s/],
  ['{"key":"YS8x","create_revision":2,"mod_revision":2,"version":1}', /jq -s/],
  ['{"key":"a","value":"1","key":"b","value":"2"}', /'key' appears twice/],
  ['{"Key":"a","Value":"1"}', /'key' is missing.*--format json/],
  ['{"header":{"cluster_id":1},"members":[]}', /'key' is missing/],
] as const) {
  test(`ambiguous input is rejected: ${input}`, () => assert.rejects(read(input), message));
}

test('the order of the fields of a listed key does not matter', async () => {
  for (const listed of [
    (key: string, value: string) => JSON.stringify({ key, value, create_revision: 2, mod_revision: 2 }),
    (key: string, value: string) => JSON.stringify({ key, create_revision: 2, mod_revision: 2, value }),
    (key: string, value: string) => JSON.stringify({ create_revision: 2, key, mod_revision: 2, value }),
  ]) {
    await assert.rejects(read(listed('YS8x', 'NQ==')), /jq -s/);
    assert.deepEqual(await read(listed('port', '8080')), ['port=8080']);
    assert.match(await readWarnings(listed('port', '8080')), /look like base64/);
    assert.equal(await readWarnings(listed('port', '8080') + listed('host', 'db.local')), '');
  }
});

test('text that only resembles base64 stays text', async () => {
  const listed = '{"key":"a/1","value":"Rome","create_revision":2,"mod_revision":2,"version":1}';
  assert.deepEqual(await read(listed), ['a/1=Rome']);
  for (const text of [listed, '{"key":"city","value":"Rome"}', EXPORT, ETCD, CONSUL])
    assert.equal(await readWarnings(text, { toPrefix: 'b/' }), '');
});

test('input that is valid but probably a mistake causes a warning', async () => {
  assert.match(await readWarnings('{"key":"a","value":"Z3JlZW4="}'), /look like base64/);
  assert.match(await readWarnings('{"key":"a","flags":0,"value":"Z3JlZW4="}'), /are decoded from base64/);
  assert.match(await readWarnings('{"key":"a","value":"b","port":1}'), /unknown fields.*--format json/);
  assert.match(await readWarnings(ETCD.replace('"count"', '"more":true,"count"')), /partial/);
  assert.match(await readWarnings(EXPORT, { toPrefix: 'b' }), /^'a\/1' becomes 'b1'.*$/);
  assert.match(await readWarnings(ETCD, { toPrefix: 'b' }), /becomes 'ba\/1'/);
  assert.match(await readWarnings(ETCD, { fromPrefix: 'a', toPrefix: 'b/' }), /becomes 'b\/\/1'/);
});
