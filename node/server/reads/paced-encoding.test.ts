import assert from 'node:assert/strict';
import test from 'node:test';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import type { EncodeItems } from '../../store/read/encoded-pages.ts';
import { del } from '../../store/testing/store-under-test.ts';
import { encodeWriteResult, pacedChunks } from './paced-encoding.ts';

const MIB = 1 << 20;

test('a write whose result does not fit is not reported as safe to repeat', async () => {
  const admission = testAdmission({ budgetBytes: MIB });
  const client = testClient(admission);
  const item = {
    key: Buffer.from('k'),
    value: Buffer.alloc(MIB),
    createRevision: 1,
    modRevision: 1,
    version: 1,
    lease: 0n,
  };
  const result = { kind: 'DeleteRange', revision: 2, deleted: 2, previous: [item, item] } as const;
  const encode: EncodeItems = (items) => Buffer.concat(items.map(({ value }) => value));
  const respond = async (): Promise<unknown> =>
    encodeWriteResult(result, del('k', 'l'), admission.begin(client, 'delete'), encode);
  await respond();
  assert.equal(admission.memory.usedBytes, 2 * MIB);
  await assert.rejects(respond(), { code: 'outcome_unknown', message: /was applied.*--memory-limit/ });
});

test('a stream holds a turn while it produces a chunk, but not while the client reads it', async () => {
  const steps: string[] = [];
  const pacer = { pace: () => void steps.push('begin'), endTurn: () => void steps.push('end') };
  async function* chunks(): AsyncGenerator<Buffer> {
    for (const text of ['a', 'b']) {
      steps.push(`produce ${text}`);
      yield Buffer.from(text);
    }
  }
  for await (const chunk of pacedChunks(chunks(), pacer)) steps.push(`send ${chunk}`);
  assert.deepEqual(steps, ['produce a', 'end', 'send a', 'begin', 'produce b', 'end', 'send b', 'begin', 'end']);
});
