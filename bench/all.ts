/** `npm run bench -- all`: repeats the measurements of docs/reference/performance.md, with one file per result. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

type Command = readonly [program: string, ...args: string[]];

/** The commands, by the name of their result. */
export type Measurements = Readonly<Record<string, Command>>;

export const PUBLISHED: Measurements = {
  'control-plane': bench('etcd', '--rounds', '5', '--only', 'control'),
  'small-requests': bench('etcd', '--rounds', '3', '--only', 'post-pause'),
  'fixed-costs': bench('etcd', '--rounds', '3', '--only', 'fixed costs'),
  applications: bench('etcd', '--rounds', '3', '--only', 'application'),
  'node-clients': bench('etcd', '--rounds', '3', '--only', 'node client'),
  stores: bench('stores', '--stores', '3MB,30MB,100MB,1GB,30MB-small'),
  'cached-store': bench(
    'stores',
    '--stores',
    '1GB-cached',
    '--rounds',
    '9',
    '--only',
    'get,list-100,list-1000,list-10000',
  ),
  'stores-tls': bench('stores', '--members', '3', '--tls'),
  'large-requests': bench('etcd', '--rounds', '3', '--only', 'large values,bulk,list 30'),
  'large-stores': bench('large', '--etcd', '--rounds', '3', '--scale', '0.1', '--only', 'fill,restart,pages'),
  'large-deletes': bench('large', '--etcd', '--scale', '0.1', '--only', 'delete'),
  compaction: bench('large', '--etcd', '--scale', '0.03', '--only', 'compaction,overwrites'),
  recovery: bench('large', '--etcd', '--rounds', '3', '--only', 'watches-return,many-watches-return,restart-all'),
  links: bench('links', '--seconds', '10'),
  failover: bench('failover'),
  faults: bench('faults', '--rounds', '3', '--only', 'slow-disk,stutter,packet-loss,one-link,crash-loop'),
  switchover: bench('switchover'),
  backups: bench('backup'),
  rewind: bench('rewind'),
  past: bench('past'),
  operator: bench('operator'),
  // These files run one at a time. Another file that shares the cluster would run beside the first.
  kubernetes: [
    '.ci/run',
    '--verbose',
    ...['measured', 'drain', 'node-faults'].map((name) => `test/e2e/${name}.test.ts`),
  ],
};

function bench(...args: string[]): Command {
  return [process.execPath, join(import.meta.dirname, 'main.ts'), ...args];
}

/**
 * Runs each measurement that has no result in `directory` yet, in a new process. A failure does not stop the others.
 * @returns the names of the failed measurements
 */
export async function measureMissing(measurements: Measurements, directory: string): Promise<string[]> {
  mkdirSync(directory, { recursive: true });
  const failed: string[] = [];
  for (const [name, command] of Object.entries(measurements)) {
    const file = join(directory, `${name}.txt`);
    if (existsSync(file)) continue;
    console.log(`\nMeasuring ${name}`);
    const output = await run(command);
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
async function run([program, ...args]: Command): Promise<Buffer | null> {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const chunks: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk)).pipe(process.stdout);
  const [code] = await once(child, 'close');
  return code === 0 ? Buffer.concat(chunks) : null;
}
