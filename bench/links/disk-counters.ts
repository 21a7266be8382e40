/** Counts disk work from outside, in the same way for both systems. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';

type DeviceWrites = { readonly requests: number; readonly bytes: number };

const SECTOR_BYTES = 512;

export async function countSyncs(pid: number, work: () => Promise<void>): Promise<number> {
  const strace = spawn('strace', ['--follow-forks', `--attach=${pid}`, '--trace=fsync,fdatasync']);
  const closed = once(strace, 'close');
  let trace = '';
  strace.stderr.on('data', (chunk: Buffer) => {
    trace += chunk.toString();
  });
  // strace reports when it has attached.
  await once(strace.stderr, 'data');
  await work();
  if (!strace.kill()) throw new Error(`strace ended early: check that this machine permits ptrace\n${trace}`);
  await closed;
  return trace.split('sync(').length - 1;
}

/**
 * Counts every process's writes to a directory's block device, or returns null if it has none. The per-process counters
 * would overstate small writes several times, because they count whole folios of the page cache.
 */
export async function countDeviceWrites(directory: string, work: () => Promise<void>): Promise<DeviceWrites | null> {
  const device = execFileSync('findmnt', ['-nfo', 'MAJ:MIN', '--target', directory], { encoding: 'utf8' }).trim();
  const statistics = `/sys/dev/block/${device}/stat`;
  if (!existsSync(statistics)) return null;
  const read = (): DeviceWrites => {
    execFileSync('sync', ['--file-system', directory]);
    const fields = readFileSync(statistics, 'latin1').trim().split(/ +/).map(Number);
    return { requests: fields[4]!, bytes: fields[6]! * SECTOR_BYTES };
  };
  const before = read();
  await work();
  const after = read();
  return { requests: after.requests - before.requests, bytes: after.bytes - before.bytes };
}
