/** A minimal container runtime: an image's own files and real user IDs, in new namespaces. It must run as root. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import { runCommand } from '../../tools/run-command.ts';
import { endProcess } from '../harness/end-process.ts';
import { until } from '../harness/until.ts';
import type { UnpackedImage } from './unpack-image.ts';

/** An address of the container that, like a published port, does not reach a listener on 127.0.0.1. */
export const OUTSIDE = '127.0.0.2';

export type ContainerSpec = {
  /** Replaces the image's default command, as in Compose. */
  readonly command?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly user?: string;
  /** Maps paths in the container to directories on this machine. */
  readonly volumes?: Readonly<Record<string, string>>;
};

export class Container implements AsyncDisposable {
  /** Resolves to the exit code. */
  readonly exited: Promise<unknown>;
  output = '';
  readonly #process: ChildProcess;
  /** The start of a command line that changes to the container's root directory, user and environment. */
  readonly #enter: readonly string[];

  constructor({ root: files, config }: UnpackedImage, spec: ContainerSpec) {
    const { command = config.Cmd, env = {}, user = config.User, volumes = {} } = spec;
    const root = mkdtempSync(`${files}-container-`);
    runCommand('cp', ['--archive', '--link', `${files}/.`, root]);
    for (const name of ['dev', 'proc', ...Object.keys(volumes)]) mkdirSync(path.join(root, name), { recursive: true });
    writeFileSync(`${root}/dev/null`, '');
    writeFileSync(`${root}/etc/hosts`, '127.0.0.1 localhost\n');
    const [uid, gid = '0'] = user.split(':');
    this.#enter = [
      ...['env', '-i', ...config.Env, ...Object.entries(env).map((variable) => variable.join('='))],
      ...['/usr/bin/unshare', `--root=${root}`, `--wd=${config.WorkingDir}`, `--setuid=${uid}`, `--setgid=${gid}`],
    ];
    const mounts = Object.entries({ ...volumes, '/dev/null': '/dev/null' }).map(
      ([to, from]) => `mount --bind '${from}' '${root}${to}'`,
    );
    const script = ['ip link set lo up', ...mounts, 'exec "$@"'].join(' && ');
    const namespaces = ['--net', '--pid', '--fork', '--kill-child', `--mount-proc=${root}/proc`];
    this.#process = spawn('unshare', [
      ...namespaces,
      'sh',
      '-c',
      script,
      'sh',
      ...this.#enter,
      ...config.Entrypoint,
      ...command,
    ]);
    this.exited = once(this.#process, 'close').then(([code]) => code);
    for (const stream of [this.#process.stdout!, this.#process.stderr!])
      stream.on('data', (chunk) => (this.output += chunk));
  }

  async ready(): Promise<void> {
    const isReady = (): boolean => {
      assert.equal(this.#process.exitCode, null, this.output);
      return this.output.includes('ready to serve client requests');
    };
    await until('the member to be ready', isReady, { timeoutMs: 180_000, describeState: async () => this.output });
  }

  /** Like `docker exec`. Returns the standard output, and rejects if the command fails. */
  async exec(...command: readonly string[]): Promise<string> {
    const namespaces = [`--target=${this.#initPid()}`, '--net', '--pid', '--mount'];
    return (await promisify(execFile)('nsenter', [...namespaces, ...this.#enter, ...command])).stdout.trim();
  }

  /** The command line of the process that the container's init process started. */
  readCommandLine(): readonly string[] {
    return readFileSync(`/proc/${findChild(this.#initPid()!)}/cmdline`, 'utf8').split('\0');
  }

  /** Signals the container's first process, and returns the exit code. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<unknown> {
    const pid = this.#initPid();
    if (pid !== null) process.kill(pid, signal);
    return this.exited;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A change of the user cancels --kill-child.
    await (this.#initPid() === null ? endProcess(this.#process) : this.stop('SIGKILL'));
  }

  #initPid(): number | null {
    const { pid, exitCode, signalCode } = this.#process;
    if ((exitCode ?? signalCode) !== null) return null;
    return findChild(pid!);
  }
}

function findChild(pid: number): number | null {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')) || null;
}
