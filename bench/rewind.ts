/** `npm run bench -- rewind`: measures the duration and the peak memory of `quorate rewind --from`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { BackupRecord } from '../backup/catalog/record.ts';
import { minimalEnvironment } from '../test/harness/minimal-environment.ts';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import type { RunningCluster } from './etcd/member-process.ts';
import { quorate } from './etcd/quorate.ts';
import { fillStore } from './large/store/fill-store.ts';
import { markdownTable } from './markdown-table.ts';
import { shippedProgram } from './program.ts';

const STORE_BYTES = [100e6, 1e9];
const VALUE_BYTES = 1000;
const REWOUND_KEYS = 100_000;
const PREFIX = 'rewound/';

/** The peak disappears with the process, and `getrusage` would include the peak of the parent. */
const REPORT_PEAK = `
  import { readFileSync, writeSync } from 'node:fs';
  process.on('exit', () => writeSync(2, /VmHWM.*/.exec(readFileSync('/proc/self/status', 'latin1'))[0]));`;

type Measured = { readonly lastLine: string; readonly seconds: number; readonly peakMiB: number };

/** @param scale the multiplier for the size of the stores and the number of rewound keys */
export async function measureRewind(scale: number): Promise<void> {
  const rows: string[][] = [];
  for (const bytes of STORE_BYTES)
    rows.push(...(await measureStore(Math.ceil((bytes * scale) / VALUE_BYTES), Math.ceil(REWOUND_KEYS * scale))));
  console.log(markdownTable(['Values in the store', 'Snapshot', 'Restored keys', 'Time', 'Peak memory'], rows));
}

/** Backs up a new store, and then twice deletes keys and restores them. */
async function measureStore(keys: number, rewoundKeys: number): Promise<string[][]> {
  await using backups = await temporaryDirectory();
  const destination = join(backups.path, 'backups');
  const cluster = await quorate.start();
  try {
    const keyOf = (n: number): string => `${n < rewoundKeys ? PREFIX : 'other/'}${n}`;
    await fillStore(cluster, { keys, keyOf, valueBytes: () => VALUE_BYTES });
    const backup = await measure(cluster, ['backup', 'run', `--to=${destination}`, '--json']);
    const sizes = [keys * VALUE_BYTES, (JSON.parse(backup.lastLine) as BackupRecord).size_bytes];
    const rows: string[][] = [];
    for (const [count, ...selection] of [
      [1, keyOf(0)],
      [rewoundKeys, PREFIX, '--prefix'],
    ] as const) {
      await measure(cluster, ['del', ...selection]);
      const rewind = ['rewind', ...selection, '--to=latest', `--from=${destination}`, '--yes', '--json'];
      const { lastLine, seconds, peakMiB } = await measure(cluster, rewind);
      const { changed } = JSON.parse(lastLine) as { changed: number };
      if (changed !== count) throw new Error(`the rewind changed ${changed} keys instead of ${count}`);
      rows.push([
        ...sizes.map((bytes) => `${(bytes / 1e6).toFixed(0)} MB`),
        count.toLocaleString('en-US'),
        `${seconds.toFixed(1)} s`,
        `${peakMiB.toFixed(0)} MiB`,
      ]);
    }
    return rows;
  } finally {
    await cluster.stop();
  }
}

async function measure({ members }: RunningCluster, args: readonly string[]): Promise<Measured> {
  const hook = `--import=data:text/javascript,${encodeURIComponent(REPORT_PEAK)}`;
  const endpoints = `--endpoints=${members.map(({ endpoint }) => endpoint).join()}`;
  const startedMs = performance.now();
  const child = spawn(process.execPath, [hook, shippedProgram(), ...args, endpoints], {
    env: minimalEnvironment({ TMPDIR: process.env['TMPDIR'] }),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const [stdout, stderr, [code]] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  if (code !== 0) throw new Error(`quorate ${args.join(' ')} failed: ${stderr}`);
  return {
    lastLine: stdout.trimEnd().split('\n').at(-1)!,
    seconds: (performance.now() - startedMs) / 1000,
    peakMiB: Number(/VmHWM:\s+(\d+) kB/.exec(stderr)![1]) / 1024,
  };
}
