/** moto, a server that speaks S3's protocol, on a free port of this machine and with credentials that open nothing else. */
import { execFile, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { mkdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDirectory } from '../../../test/cache-directory.ts';
import { useS3Store } from './credentials.ts';

const run = promisify(execFile);
const requirements = join(import.meta.dirname, 'requirements.txt');

/**
 * Starts it with this bucket, and has this process and those that it starts speak to it. What it returns ends it.
 *
 * @param objects names of empty ones that are there from the start, since moto takes long for each request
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

/** Installs it once for all runs. */
async function installedPython(): Promise<string> {
  const digest = createHash('sha256').update(readFileSync(requirements)).digest('hex').slice(0, 12);
  const directory = join(cacheDirectory, `moto-${digest}`);
  if (!existsSync(directory)) {
    await mkdir(cacheDirectory, { recursive: true });
    const unfinished = `${directory}-${process.pid}`;
    await run('python3', ['-m', 'venv', unfinished]);
    await run(join(unfinished, 'bin/python'), ['-m', 'pip', 'install', '--quiet', '--requirement', requirements]);
    // Another process may have been faster.
    await rename(unfinished, directory).catch(() => rm(unfinished, { recursive: true }));
  }
  return join(directory, 'bin/python');
}
