/** Runs etcd's own command line. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

/** Timeouts for a busy machine: etcdctl's own are for one that has time for it. */
const patience = ['--dial-timeout=30s', '--command-timeout=60s'];

/** Runs a command and returns what it prints; rejects with its error when it fails. */
export async function etcdctl(endpoint: string, ...args: string[]): Promise<string> {
  const { stdout } = await promisify(execFile)('etcdctl', [`--endpoints=${endpoint}`, ...patience, ...args]);
  return stdout;
}
