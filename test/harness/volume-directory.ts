/** Directories on this machine that back a test's PersistentVolumes. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';

export async function createVolumeDirectory(t: TestContext): Promise<string> {
  const path = await mkdtemp(join(process.env.QUORATE_E2E_SHARED_DIRECTORY ?? tmpdir(), 'quorate-disk-'));
  t.after(() =>
    rm(path, { recursive: true, force: true }).catch((error: NodeJS.ErrnoException) => {
      // Members write as their own user, whose files only root can remove.
      if (error.code !== 'EACCES' && error.code !== 'EPERM') throw error;
    }),
  );
  return path;
}
