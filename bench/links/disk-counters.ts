/** Counts a member's disk work from outside, in the same way for both systems. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';

type DiskWork = { readonly syncs: number; readonly writtenBytes: number };

export async function countDiskWork(pid: number, work: () => Promise<void>): Promise<DiskWork> {
  const strace = spawn('strace', ['--follow-forks', `--attach=${pid}`, '--trace=fsync,fdatasync']);
  const closed = once(strace, 'close');
  let trace = '';
  strace.stderr.on('data', (chunk: Buffer) => {
    trace += chunk.toString();
  });
  // strace reports when it has attached.
  await once(strace.stderr, 'data');
  const bytesBefore = readWrittenBytes(pid);
  await work();
  if (!strace.kill()) throw new Error(`strace ended early: check that this machine permits ptrace\n${trace}`);
  await closed;
  return { syncs: trace.split('sync(').length - 1, writtenBytes: readWrittenBytes(pid) - bytesBefore };
}

function readWrittenBytes(pid: number): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))![1]);
}
