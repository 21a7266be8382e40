/** Runs a whole cluster on this machine until Ctrl-C. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { etcdDataProblem } from '../../node/config/etcd/data-layout.ts';
import type { DirectoryLock } from '../../node/data-directory/directory-lock.ts';
import { writeAtomically } from '../../platform/process/atomic-files.ts';
import { chooseDirectoryRemedy } from '../../platform/text/directory-remedy.ts';
import { UserError } from '../../platform/text/user-error.ts';
import { readDocument } from '../terminal/input.ts';
import { findPortProblem, reserveFreePorts } from './free-ports.ts';
import { LocalCluster } from './local-cluster.ts';
import { decidePlan, OTHER_PORTS_REMEDY, type Plan, type PlannedMember, plannedMembers, recordOf } from './plan.ts';

export type UpOptions = {
  readonly members?: number;
  /** 0 selects free ports, or the recorded ones. */
  readonly port?: number;
  readonly dataDir: string;
  readonly isDefaultDataDir: boolean;
  readonly browserHosts: string;
};

/**
 * @returns the exit code
 * @throws {UserError} before anything starts, if the directory or the ports cannot be used
 */
export async function up(options: UpOptions): Promise<number> {
  const { dataDir } = options;
  const recordFile = join(dataDir, 'cluster.json');
  const recorded = existsSync(recordFile) ? await readDocument(recordFile) : null;
  const etcdProblem = recorded === null ? etcdDataProblem(dataDir) : null;
  if (etcdProblem !== null) throw new UserError(etcdProblem);
  const plan = await choosePlan(options, recorded);
  const members = plannedMembers(plan);
  // If member directories exist without `cluster.json`, an earlier version of Quorate was interrupted while restoring a
  // snapshot. Refuse to start, because some members would be empty.
  if (recorded === null && members.some(({ directory }) => existsSync(join(dataDir, directory, 'identity')))) {
    throw new UserError(
      `${dataDir} has members and no cluster.json, as a restore leaves it that was broken off: remove it and restore again, or choose another --data-dir`,
    );
  }
  // If the binding does not load, fail once here instead of restarting every member forever.
  await import('rocksdb-native');
  const needsGitignore = options.isDefaultDataDir && !existsSync(dataDir);
  const lock = await lockDirectory(dataDir, recorded !== null);
  try {
    if (needsGitignore) writeFileSync(join(dataDir, '.gitignore'), '*\n');
    await assertPortsFree(members, recorded === null);
    await writeAtomically(recordFile, recordOf(plan));
    const npmScript = process.env['npm_lifecycle_event'] ?? '';
    const cluster = new LocalCluster(dataDir, members, {
      browserHosts: options.browserHosts,
      alwaysPrintsEndpoints: options.port === 0,
      command: npmScript === '' ? 'quorate' : 'npx quorate',
    });
    stopOnSignal(cluster);
    if (['start', 'npx'].includes(npmScript)) stopWithParent(cluster);
    return await cluster.run();
  } finally {
    await lock.release();
  }
}

async function choosePlan(options: UpOptions, recorded: string | null): Promise<Plan> {
  const { port, ...withoutPort } = options;
  const plan = decidePlan(port === 0 ? withoutPort : options, recorded, options.dataDir);
  return port === 0 && recorded === null ? { ...plan, firstPort: await reserveFreePorts(2 * plan.memberCount) } : plan;
}

async function lockDirectory(dataDir: string, hasData: boolean): Promise<DirectoryLock> {
  const { lockDataDirectory } = await import('../../node/data-directory/directory-lock.ts');
  try {
    return await lockDataDirectory(dataDir);
  } catch (error) {
    if (error instanceof Error && error.name === 'DataDirectoryInUse') throw error;
    const remedy = chooseDirectoryRemedy(error as Error, hasData);
    throw new UserError(`cannot use the data directory ${dataDir}: ${(error as Error).message}: ${remedy}`);
  }
}

const PARENT_POLL_MS = 500;

/**
 * Stops the cluster when the parent process exits. This is needed under npm: a killed npm forwards no signal, and the
 * shell that npm starts swallows signals. It is not used otherwise, because a cluster in the background should outlive
 * its shell.
 */
function stopWithParent(cluster: LocalCluster): void {
  const parent = process.ppid;
  const looking = setInterval(() => {
    if (process.ppid === parent) return;
    clearInterval(looking);
    cluster.stop();
  }, PARENT_POLL_MS);
  looking.unref();
}

/**
 * Signals within this interval count as one Ctrl-C, because the terminal signals all processes and npm forwards the
 * signal again.
 */
const COPIES_COME_WITHIN_MS = 1000;

/** The first Ctrl-C stops the cluster gracefully, and the second kills it. */
function stopOnSignal(cluster: LocalCluster): void {
  let stoppedAtMs: number | null = null;
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      if (stoppedAtMs === null) {
        stoppedAtMs = performance.now();
        cluster.stop();
      } else if (performance.now() - stoppedAtMs > COPIES_COME_WITHIN_MS) cluster.kill();
    });
  }
}

/**
 * Checks all ports before any member starts, so that a failure leaves nothing running.
 * @param isNew whether the cluster is new and can still use other ports
 * @throws {UserError} naming the first unavailable port
 */
async function assertPortsFree(members: readonly PlannedMember[], isNew: boolean): Promise<void> {
  for (const { name, clientPort, peerPort } of members) {
    for (const port of [clientPort, peerPort]) {
      const problem = await findPortProblem(port);
      if (problem === null) continue;
      const what = problem === 'EADDRINUSE' ? 'is in use' : `is not available (${problem})`;
      const remedy = isNew
        ? 'stop the process that uses it, or choose other ports with --port'
        : `stop the process that uses it. ${OTHER_PORTS_REMEDY}`;
      throw new UserError(`port ${port}, which member ${name} needs, ${what}: ${remedy}`);
    }
  }
}
