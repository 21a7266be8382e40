import { spawnSync } from 'node:child_process';
import type { RunningCluster } from './etcd/member-process.ts';

/** Reads a cluster's data files, which the kernel may have evicted during another system's round. */
export function warmPageCache({ members }: RunningCluster): void {
  const directories = members.map(({ dataDirectory }) => dataDirectory);
  // Raft logs are never read. A file may be deleted meanwhile, so the exit code is ignored.
  const dataFiles = ['(', '-name', 'db', '-o', '-name', '*.sst', ')'];
  spawnSync('find', [...directories, ...dataFiles, '-exec', 'cat', '{}', '+'], { stdio: 'ignore' });
}
