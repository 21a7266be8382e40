import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../../test/harness/temporary-directory.ts';
import { thisMachine } from './machine.ts';

for (const own of ['.', 'member/quorate']) {
  test(`a member that only waited for its cluster has no data in ${own}`, (t) => {
    const directory = createTestDirectory(t);
    const { hasData } = thisMachine();
    assert.equal(hasData(join(directory, 'missing')), false);
    mkdirSync(join(directory, own, 'log'), { recursive: true });
    writeFileSync(join(directory, own, 'identity'), '');
    assert.equal(hasData(directory), false);
    mkdirSync(join(directory, own, 'state-1'));
    assert.equal(hasData(directory), true);
  });
}
