/** Runs moto, an S3 server for tests, on a free local port with dummy credentials. */
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDirectory } from '../../../tools/test-runner/cache-directory.ts';
import { useS3Store } from './credentials.ts';

const run = promisify(execFile);
const requirements = join(import.meta.dirname, 'requirements.txt');

/**
 * Starts moto with a bucket, and points this process and its children at it. The returned function stops it.
 * @param objects names of empty objects to create at startup, because each request to moto is slow
 */
export async function startMoto(bucket: string, objects: readonly string[] = []): Promise<() => Promise<void>> {
  const child = spawn(await installedPython(), [join(import.meta.dirname, 'moto-server.py'), bucket, ...objects], {
    stdio: ['pipe', 'pipe', 'inherit'],
  });
  const closed = once(child, 'close');
  const [url] = await once(child.stdout.setEncoding('utf8'), 'data');
  useS3Store(String(url).trim());
  return async () => {
    child.stdin.end();
    await closed;
  };
}

/** Installs moto into a cache that all runs share. */
async function installedPython(): Promise<string> {
  const digest = createHash('sha256').update(readFileSync(requirements)).digest('hex').slice(0, 12);
  const directory = join(cacheDirectory, `moto-${digest}`);
  if (!existsSync(directory)) {
    await mkdir(cacheDirectory, { recursive: true });
    const unfinished = `${directory}-${process.pid}`;
    await run('python3', ['-m', 'venv', unfinished]);
    await run(join(unfinished, 'bin/python'), ['-m', 'pip', 'install', '--quiet', '--requirement', requirements]);
    // Another process may have finished the installation first.
    await rename(unfinished, directory).catch(() => rm(unfinished, { recursive: true }));
  }
  return join(directory, 'bin/python');
}
