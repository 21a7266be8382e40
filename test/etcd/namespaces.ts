/**
 * Linux namespaces for tests that need fixed ports. Each has its own loopback interface and no other network, and all
 * of its processes end with the first one.
 */
import type { CommandLine } from '../harness/member-commands.ts';

/** Wraps a command so that it runs in new namespaces. */
export function inNamespaces(command: CommandLine): CommandLine {
  const options = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
  // The shell stays as PID 1, which reaps orphans. Any address in 192.0.2.0/24, the documentation range, is local.
  const script = 'ip link set lo up && ip address add 192.0.2.1/24 dev lo && "$@"; exit';
  return ['unshare', ...options, 'sh', '-c', script, 'sh', ...command];
}
