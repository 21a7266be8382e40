/** `npm run bench -- rewind`: measures the duration and the peak memory of `quorate rewind --from`. */
import { join } from 'node:path';
import type { BackupRecord } from '../backup/catalog/record.ts';
import { temporaryDirectory } from '../test/harness/temporary-directory.ts';
import { quorate } from './etcd/quorate.ts';
import { fillStore } from './large/store/fill-store.ts';
import { markdownTable } from './markdown-table.ts';
import { runCli } from './run-cli.ts';

const STORE_BYTES = [100e6, 1e9];
const VALUE_BYTES = 1000;
const REWOUND_KEYS = 100_000;
const PREFIX = 'rewound/';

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
    const backup = await runCli(cluster, ['backup', 'run', `--to=${destination}`, '--json']);
    const sizes = [keys * VALUE_BYTES, (JSON.parse(backup.lastLine) as BackupRecord).size_bytes];
    const rows: string[][] = [];
    for (const [count, ...selection] of [
      [1, keyOf(0)],
      [rewoundKeys, PREFIX, '--prefix'],
    ] as const) {
      await runCli(cluster, ['del', ...selection]);
      const rewind = ['rewind', ...selection, '--to=latest', `--from=${destination}`, '--yes', '--json'];
      const { lastLine, seconds, peakMiB } = await runCli(cluster, rewind);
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
