/** Reads V8's heap counters from running members of any release. */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../test/harness/until.ts';
import type { MemberProcess } from './etcd/member-process.ts';

/** A member's totals since it started. */
export type HeapReport = {
  readonly allocatedBytes: number;
  /** The bytes that minor collections have moved to the old generation. */
  readonly promotedBytes: number;
};

export class HeapReports {
  readonly #directory = mkdtempSync(join(tmpdir(), 'heap-reports-'));

  /** The flag for Node.js that makes a member write its report to a file when it receives SIGUSR2. */
  get nodeFlag(): string {
    const reporter = `
      import { renameSync, writeFileSync } from 'node:fs';
      import { GCProfiler, getHeapStatistics } from 'node:v8';
      const file = ${JSON.stringify(this.#directory)} + '/' + process.pid;
      const oldBytes = (heap) => heap.heapSpaceStatistics.find((one) => one.spaceName === 'old_space').spaceUsedSize;
      const profiler = new GCProfiler();
      let promotedBytes = 0;
      let ownBytes = 0;
      profiler.start();
      process.on('SIGUSR2', () => {
        const totalBytes = getHeapStatistics().total_allocated_bytes;
        for (const { gcType, beforeGC, afterGC } of profiler.stop().statistics) {
          if (gcType === 'Scavenge') promotedBytes += Math.max(0, oldBytes(afterGC) - oldBytes(beforeGC));
        }
        profiler.start();
        writeFileSync(file + '.partial', JSON.stringify({ allocatedBytes: totalBytes - ownBytes, promotedBytes }));
        renameSync(file + '.partial', file);
        ownBytes += getHeapStatistics().total_allocated_bytes - totalBytes;
      });`;
    return `--import=data:text/javascript,${encodeURIComponent(reporter)}`;
  }

  async read(member: MemberProcess): Promise<HeapReport> {
    const file = join(this.#directory, String(member.process().pid));
    rmSync(file, { force: true });
    member.process().kill('SIGUSR2');
    await until(`${member.endpoint} to report its heap counters`, () => existsSync(file));
    return JSON.parse(readFileSync(file, 'utf8'));
  }
}
