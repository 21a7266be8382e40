import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoadTable } from './load-table.ts';

test('a heavy subject that appears late is found among any number of others, in fixed memory', () => {
  const table = new LoadTable<string>();
  const work = { rowsScanned: 0, requestBytes: 0, responseBytes: 0 };
  for (let n = 0; n < 500; n++) table.add(`early ${n}`, 20, work);
  for (let n = 0; n < 50_000; n++) table.add(n % 50 === 0 ? 'heavy' : `once ${n}`, 1, work);
  const all = table.heaviest(Number.POSITIVE_INFINITY);
  assert.ok(all.length <= 512);
  assert.equal(all[0]!.subject, 'heavy');
  assert.ok(all[0]!.requests > 900 && all[0]!.requests <= 1000);
});
