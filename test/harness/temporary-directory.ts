/** Temporary directories that are removed automatically. */
import { mkdtempDisposableSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

const PREFIX = 'quorate-tmp-';

/** Creates a directory for `await using`. */
export function temporaryDirectory(): Promise<AsyncDisposable & { readonly path: string }> {
  return mkdtempDisposable(join(tmpdir(), PREFIX));
}

/** Creates a directory that is removed after the test, before any `after` hook that is registered later. */
export function createTestDirectory(t: Pick<TestContext, 'after'>): string {
  const directory = mkdtempDisposableSync(join(tmpdir(), PREFIX));
  t.after(() => directory.remove());
  return directory.path;
}
