import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseNotes } from './release-notes.ts';

const changelog = `# Changelog

## 1.1.0-rc.1

- Candidate.

## 1.1.0 (2027-01-02)

- Listing leases needs a permission: [grant it](docs/reference/etcd-api.md#users-and-roles).
- See the [README](README.md).
- [Elsewhere](https://example.com/page.md).

## 1.0.0

- Old.
`;
const notesFor = (version: string): string =>
  releaseNotes({ version, lastVersion: '1.0.0', isTemplateChanged: false, changelog });

test('the notes contain only the released version, with relative links as paths', () => {
  const notes = notesFor('1.1.0');
  assert.ok(notes.includes('grant it (docs/reference/etcd-api.md).'), notes);
  assert.ok(notes.includes('See the README (README.md).'), notes);
  assert.ok(notes.includes('[Elsewhere](https://example.com/page.md).'), notes);
  assert.doesNotMatch(notes, /Old\.|Candidate\.|2027/);
});

test('the Helm command cannot upgrade, which would keep the image tag of the installed release', () => {
  assert.deepEqual(notesFor('1.1.0').match(/^\$ helm \w+/gm), ['$ helm install']);
});

test('a version without a changelog section cannot be released', () => {
  assert.throws(() => notesFor('1.2.0'), /CHANGELOG\.md has no section "## 1\.2\.0"/);
});
