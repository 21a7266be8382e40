/** The member processes of a soak test, and the checks on them. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { peakResidentBytes, resetPeak } from '../../bench/process-usage.ts';
import { quorateCommand } from '../harness/member-commands.ts';
import { type Member, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { MEMBERS } from './episode.ts';
import type { Finding } from './finding.ts';

export const ADMIN_TOKEN = 'soak-administrator';
/** Makes a member collect its garbage, so that its heap size can be compared over time. */
export const COLLECT_SIGNAL = 'SIGWINCH';
const MEMORY_LIMIT_MIB = 512;

export class Members {
  readonly #cluster: ProcessCluster;

  /** @param peerDelayMs the one-way latency between members */
  constructor(directory: string, peerDelayMs?: number) {
    this.#cluster = new ProcessCluster(directory, { logsToFiles: true, peerDelayMs });
  }

  get all(): readonly Member[] {
    return this.#cluster.members;
  }

  get areRunning(): boolean {
    return this.all.every(isRunning);
  }

  async start(checkout: string): Promise<void> {
    // Without an admin token, every client could use the administrative HTTP routes.
    const tokenFile = join(this.#cluster.directory, 'admin-token');
    writeFileSync(tokenFile, ADMIN_TOKEN);
    const options = {
      program: join(checkout, 'cli/main.ts'),
      flags: [`--admin-token-file=${tokenFile}`],
      nodeFlags: ['--expose-gc', `--import=data:text/javascript,process.on('${COLLECT_SIGNAL}',()=>gc())`],
    };
    await this.#cluster.bootstrap(MEMBERS, (member, initialMembers) => [
      'env',
      memoryVariable(checkout),
      ...quorateCommand(member, { ...options, initialMembers }),
    ]);
    await this.#untilReady();
  }

  /** Each member's peak resident memory since the last `check`. */
  peaksMiB(): number[] {
    return this.all.map(peakMiB);
  }

  /** Reports exits, contained errors and excess memory. As in a container, a member that has exceeded its limit is killed. */
  async check(): Promise<Finding[]> {
    const findings = this.#cluster.takeContainedErrors().map((detail): Finding => ({ kind: 'ErrorContained', detail }));
    for (const member of this.all) {
      if (!isRunning(member)) findings.push({ kind: 'MemberExited', detail: this.#describeExit(member) });
      else if (peakMiB(member) <= MEMORY_LIMIT_MIB) resetPeak(member.process.pid!);
      else {
        const detail = `${member.name} used ${peakMiB(member)} MiB of ${MEMORY_LIMIT_MIB} MiB`;
        findings.push({ kind: 'MemoryAboveLimit', detail });
        await this.#cluster.kill(member);
      }
    }
    return findings;
  }

  readLog(name: string): string[] {
    return readFileSync(join(this.#cluster.directory, `${name}.log`), 'utf8')
      .trim()
      .split('\n');
  }

  killAll(): Promise<void> {
    return this.#cluster.shutDown();
  }

  async restartExited(): Promise<void> {
    for (const member of this.all) if (!isRunning(member)) this.#cluster.restart(member);
    await this.#untilReady();
  }

  /** Copies the data directories while the members are paused, which is much faster than a second fill. */
  saveData(): void {
    for (const { process } of this.all) process.kill('SIGSTOP');
    for (const { directory } of this.all) cpSync(directory, `${directory}.saved`, { recursive: true });
    for (const { process } of this.all) process.kill('SIGCONT');
  }

  async restoreData(): Promise<void> {
    await this.killAll();
    for (const { directory } of this.all) {
      rmSync(directory, { recursive: true });
      cpSync(`${directory}.saved`, directory, { recursive: true });
    }
    await this.restartExited();
  }

  /** Kills the members and deletes their data, but not their logs. It is synchronous, so that it can run at exit. */
  destroy(): void {
    for (const { process } of this.all) process.kill('SIGKILL');
    for (const path of this.all.flatMap(({ directory }) => [directory, `${directory}.saved`])) {
      rmSync(path, { recursive: true, force: true, maxRetries: 20 });
    }
  }

  async #untilReady(): Promise<void> {
    for (const { name, url } of this.all) {
      await until(`${name} to become ready`, async () => {
        const exited = this.all.find((member) => !isRunning(member));
        if (exited !== undefined) throw new Error(`while the cluster was starting, ${this.#describeExit(exited)}`);
        const response = await fetch(`${url}/readyz`, { method: 'HEAD', signal: AbortSignal.timeout(5000) }).catch(
          () => null,
        );
        return response?.ok;
      });
    }
  }

  #describeExit({ name, process }: Member): string {
    const lines = this.readLog(name).slice(-60);
    const cause = lines.findLast((line) => /fatal|^\w*Error/i.test(line)) ?? lines.at(-1);
    return `${name} exited with ${process.signalCode ?? `code ${process.exitCode}`}: ${cause}`;
  }
}

/** A release without a memory limit setting gets the heap that it would choose in a container of that size. */
function memoryVariable(checkout: string): string {
  const settings = readFileSync(join(checkout, 'docs/reference/configuration.md'), 'utf8');
  return settings.includes('QUORATE_MEMORY_LIMIT')
    ? `QUORATE_MEMORY_LIMIT=${MEMORY_LIMIT_MIB}MiB`
    : `NODE_OPTIONS=--max-old-space-size=${MEMORY_LIMIT_MIB / 2}`;
}

function isRunning({ process }: Member): boolean {
  return process.exitCode === null && process.signalCode === null;
}

function peakMiB(member: Member): number {
  return isRunning(member) ? Math.ceil(peakResidentBytes(member.process.pid!) / 2 ** 20) : 0;
}
