/** A backup destination in a local directory or a mounted volume. */
import { randomBytes } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { link, mkdir, open, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { systemDisk } from '../../node/data-directory/system-disk.ts';
import { syncFile } from '../../platform/process/sync-file.ts';
import { BackupError } from '../error.ts';
import { ifDiskIsFull } from '../full-disk.ts';
import { type Destination, ObjectExists, ObjectMissing } from './types.ts';

/** The name prefix of files that are being written, or that a killed process left behind. */
const UNFINISHED = '.unfinished-';
/** Error codes for unsupported operations, such as hard links on Azure Files over SMB or on mounted buckets. */
const UNSUPPORTED = ['ENOTSUP', 'EPERM', 'ENOSYS'] as const;
/** An unfinished file that has not changed for this long is abandoned. */
const LEFT_BEHIND_MS = 3_600_000;

export class DirectoryDestination implements Destination {
  readonly #root: string;
  /**
   * When each directory was last scanned for abandoned files. Scans are rate-limited, because the directory of the
   * archived log is expensive to scan.
   */
  readonly #scannedAtMs = new Map<string, number>();
  /**
   * The directories seen so far. If one disappears, its volume may be unmounted, so the directory is not recreated.
   * Data written under the bare mount point would be hidden once the volume is mounted again.
   */
  readonly #found = new Set<string>();

  constructor(path: string) {
    this.#root = resolve(path);
  }

  async list(directory: string): Promise<readonly string[]> {
    const path = join(this.#root, directory);
    const entries = await readdir(path, { withFileTypes: true }).catch((error: unknown) => {
      if (isMissing(error)) return null;
      if (!isError(error, 'ENOTDIR')) throw error;
      throw new BackupError(`${this.#root}: the backup destination is a file, not a directory`, { cause: error });
    });
    if (entries === null) {
      this.#refuseIfGone(path);
      return [];
    }
    this.#found.add(path);
    return entries
      .filter(({ name }) => !name.startsWith(UNFINISHED))
      .map((entry) => (entry.isDirectory() ? `${entry.name}/` : entry.name))
      .sort();
  }

  async create(name: string, content: AsyncIterable<Uint8Array>): Promise<void> {
    const path = join(this.#root, name);
    const directory = dirname(path);
    if (!existsSync(directory)) {
      this.#refuseIfGone(directory);
      await makeDirectory(directory);
    }
    this.#found.add(directory);
    await this.#removeAbandoned(directory);
    const unfinished = join(directory, `${UNFINISHED}${randomBytes(8).toString('hex')}`);
    try {
      await writeDurably(unfinished, content);
      await publish(unfinished, path);
    } catch (error) {
      throw ifDiskIsFull(
        error,
        `${this.#root}: not enough disk space for the backup; remove old backups with quorate backup prune`,
      );
    } finally {
      await rm(unfinished, { force: true });
    }
    await syncDirectory(directory);
  }

  async *read(name: string): AsyncIterable<Uint8Array> {
    const path = join(this.#root, name);
    try {
      yield* createReadStream(path, { highWaterMark: 1 << 20 });
    } catch (error) {
      throw isMissing(error) ? new ObjectMissing(path, { cause: error }) : error;
    }
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.#root, name), { force: true });
  }

  /**
   * Throws if the directory was seen earlier.
   * @param directory a directory that does not exist now
   */
  #refuseIfGone(directory: string): void {
    if (!this.#found.has(directory)) return;
    throw new BackupError(`${directory} has disappeared: restore it, or mount its volume again`);
  }

  async #removeAbandoned(directory: string): Promise<void> {
    const nowMs = performance.now();
    if (nowMs - (this.#scannedAtMs.get(directory) ?? Number.NEGATIVE_INFINITY) < LEFT_BEHIND_MS) return;
    this.#scannedAtMs.set(directory, nowMs);
    await removeLeftBehind(directory);
  }
}

/** Creates a directory and its parents, and syncs each new entry. */
async function makeDirectory(directory: string): Promise<void> {
  const first = await mkdir(directory, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let made = directory; made.length >= first.length; made = dirname(made)) await syncDirectory(dirname(made));
}

async function removeLeftBehind(directory: string): Promise<void> {
  for (const name of await readdir(directory)) {
    if (!name.startsWith(UNFINISHED)) continue;
    const path = join(directory, name);
    // Another process may finish or remove the file concurrently.
    const found = await stat(path).catch(() => null);
    if (found !== null && Date.now() - found.mtimeMs > LEFT_BEHIND_MS) await rm(path, { force: true });
  }
}

async function writeDurably(path: string, content: AsyncIterable<Uint8Array>): Promise<void> {
  const file = await open(path, 'wx', 0o600);
  try {
    for await (const piece of content) await file.writeFile(piece);
    await syncFile(file);
  } finally {
    await file.close();
  }
}

/** @throws ObjectExists */
async function publish(file: string, path: string): Promise<void> {
  try {
    // A link fails if the target exists, whereas a rename would replace it.
    return await link(file, path);
  } catch (error) {
    if (isError(error, 'EEXIST')) {
      // The existing file may be this call's own link: if an NFS server creates the link and restarts before it
      // responds, the NFS client repeats the request.
      if (await isSameFile(file, path)) return;
      throw new ObjectExists(path, { cause: error });
    }
    if (!isError(error, ...UNSUPPORTED)) throw error;
  }
  // Without hard links, fall back to a rename. Object names are unique, so no other process creates this path between
  // the check and the rename.
  if (existsSync(path)) throw new ObjectExists(path);
  await rename(file, path);
}

async function isSameFile(one: string, other: string): Promise<boolean> {
  const [a, b] = await Promise.all([one, other].map((path) => stat(path, { bigint: true })));
  return a!.dev === b!.dev && a!.ino === b!.ino;
}

async function syncDirectory(directory: string): Promise<void> {
  await systemDisk.syncDirectory(directory).catch((error: unknown) => {
    // Some network file systems cannot sync a directory. That is harmless, because their server stores the metadata.
    if (!isError(error, ...UNSUPPORTED, 'EINVAL')) throw error;
  });
}

function isMissing(error: unknown): boolean {
  return isError(error, 'ENOENT');
}

function isError(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}
