/** Determines the version of the etcd under test. */
import { execFileSync } from 'node:child_process';

/** The version of the `etcd` on PATH, such as `3.7.4`. */
export function etcdVersion(): string {
  const printed = execFileSync('etcd', ['--version'], { encoding: 'utf8' });
  return /etcd Version: (\S+)/.exec(printed)?.[1] ?? '(unknown version)';
}
