/** The input of an import, which is read several times: to validate it, to check its writes, and to write. */
import { createReadStream, existsSync } from 'node:fs';
import { type FileHandle, mkdtemp, open, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { reasonOf } from '../../platform/text/file-error-reason.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { standardInput } from '../terminal/input.ts';

const CHUNK_BYTES = 64 * 1024;

type Source = { readonly handle: FileHandle; readonly isPipe: boolean };

/** Opens a file. Standard input (`-`) and other pipes are first copied to a temporary file without a name. */
export async function openSource(file: string): Promise<Source> {
  if (file.startsWith('@') && !existsSync(file))
    throw new UserError(`${file} does not exist: specify the file without Consul's '@'`);
  const status = file === '-' ? null : await stat(file);
  if (status?.isDirectory()) throw new UserError(`${file} is a directory: specify a file`);
  if (status?.isFile()) return { handle: await open(file), isPipe: false };
  const directory = await mkdtemp(join(tmpdir(), 'quorate-import-'));
  const copy = await open(join(directory, 'input'), 'w+', 0o600);
  await rm(directory, { recursive: true });
  await writeFile(copy, file === '-' ? standardInput() : createReadStream(file)).catch((error: unknown) => {
    throw new UserError(`cannot copy the input to ${tmpdir()}: ${reasonOf(error)}; pass a file, or set TMPDIR`);
  });
  return { handle: copy, isPipe: true };
}

/** Returns a function that reads the input from its start, and fails if the file has changed, as it may during a review. */
export async function unchangedChunks(source: FileHandle, name: string): Promise<() => AsyncGenerator<Buffer>> {
  const first = await source.stat();
  return async function* () {
    const { size, mtimeMs } = await source.stat();
    if (size !== first.size || mtimeMs !== first.mtimeMs)
      throw new UserError(`${name} changed during the import: run the command again`);
    yield* chunksOf(source);
  };
}

async function* chunksOf(source: FileHandle): AsyncGenerator<Buffer> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await source.read(Buffer.alloc(CHUNK_BYTES), 0, CHUNK_BYTES, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
