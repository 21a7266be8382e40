import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { createTestDirectory } from '../../test/harness/temporary-directory.ts';
import { clientDocuments } from './client-documents.ts';

test('the package has the files that the README links to, and no link to any other file', (t) => {
  const root = createTestDirectory(t);
  for (const [file, text] of Object.entries({
    'client/README.md': '[API](../docs/api.md#errors), [lock](../examples/lock.ts), [up](#top), [web](https://a.test)',
    'docs/api.md': '[client](../client/README.md#locks), [limits](limits.md#memory)',
    'docs/limits.md': 'Only another page links here.',
    'examples/lock.ts': 'handlers[name](event);',
  })) {
    mkdirSync(path.join(root, path.dirname(file)), { recursive: true });
    writeFileSync(path.join(root, file), text);
  }
  assert.deepEqual(Object.fromEntries(clientDocuments(root)), {
    'README.md': '[API](docs/api.md#errors), [lock](examples/lock.ts), [up](#top), [web](https://a.test)',
    'docs/api.md': "[client](../README.md#locks), limits (`docs/limits.md` in Quorate's repository)",
    'examples/lock.ts': 'handlers[name](event);',
  });
});
