import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseNotes } from './release-notes.ts';

test('a link to another page of the documentation is told as a path', () => {
  const upgrading = `# Upgrading

## Since 1.0.0

- Whoever lists leases needs a right: [grant it](../reference/etcd-api.md#users-and-roles).
- The condition \`Stalled\` ([operator.md](../kubernetes/operator.md#what-it-shows)), and a package ([README](../../README.md#start)).
- [Elsewhere](https://example.com/page.md).

## Since 0.9.0

- Old.
`;
  const notes = releaseNotes({ version: '1.1.0', lastVersion: '1.0.0', isTemplateChanged: false, upgrading });
  assert.ok(notes.includes('grant it (docs/reference/etcd-api.md).'), notes);
  assert.ok(notes.includes('`Stalled` (docs/kubernetes/operator.md), and a package (README.md).'), notes);
  assert.ok(notes.includes('[Elsewhere](https://example.com/page.md).'), notes);
  assert.ok(!notes.includes('Old.'), notes);
});
