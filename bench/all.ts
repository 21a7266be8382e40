/** `npm run bench -- all`: repeats the main measurements of docs/reference/performance.md, with one file per result. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The arguments of `npm run bench --`, by the name of their result. */
export type Measurements = Readonly<Record<string, readonly string[]>>;

export const PUBLISHED: Measurements = {
  'control-plane': ['etcd', '--rounds', '5', '--only', 'control'],
  'small-requests': ['etcd', '--rounds', '5', '--only', 'post-pause'],
  'large-requests': ['etcd', '--rounds', '1', '--only', 'large values,bulk,list 30'],
  'large-stores': ['large', '--etcd', '--scale', '0.1', '--only', 'fill,restart,first-reads,pages,delete'],
  compaction: ['large', '--etcd', '--scale', '0.03', '--only', 'compaction'],
  bursts: ['large', '--etcd', '--only', 'watches-return,many-watches-return,leases,restart-all'],
  links: ['links'],
  failover: ['failover'],
  faults: ['faults'],
  switchover: ['switchover'],
  backups: ['backup'],
  operator: ['operator'],
};

/**
 * Runs each measurement that has no result in `directory` yet, in a new process. A failure does not stop the others.
 * @returns the names of the failed measurements
 */
export async function measureMissing(script: string, measurements: Measurements, directory: string): Promise<string[]> {
  mkdirSync(directory, { recursive: true });
  const failed: string[] = [];
  for (const [name, args] of Object.entries(measurements)) {
    const file = join(directory, `${name}.txt`);
    if (existsSync(file)) continue;
    console.log(`\nMeasuring ${name}`);
    const output = await run(script, args);
    if (output === null) {
      failed.push(name);
      continue;
    }
    writeFileSync(`${file}.partial`, output);
    renameSync(`${file}.partial`, file);
  }
  return failed;
}

/** Prints the benchmark's output, and returns it if the benchmark succeeds. */
async function run(script: string, args: readonly string[]): Promise<Buffer | null> {
  const child = spawn(process.execPath, [script, ...args], { stdio: ['ignore', 'pipe', 'inherit'] });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk)).pipe(process.stdout);
  const [code] = await once(child, 'close');
  return code === 0 ? Buffer.concat(chunks) : null;
}
