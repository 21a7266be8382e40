/** Disposable machines with a real systemd, from the script that QUORATE_MACHINES names (docs/internals/testing.md). */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFile, mkdtemp, rm } from 'node:fs/promises';
import os from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { assertPrints, type Line } from '../docs/console-lines.ts';
import { Shell } from '../docs/shell.ts';

const SCRIPT = process.env['QUORATE_MACHINES'] ?? '';
assert.ok(SCRIPT, 'set QUORATE_MACHINES to the script that boots test machines (docs/internals/testing.md)');

const USER = 'alice';
/** Only a command that hangs should reach this limit, even on a busy machine. */
const TIMEOUT_MS = 300_000;

/** The machines have no SSH server, so their home directories are shared, and this stand-in copies between them. */
const SCP = `#!/bin/bash
for argument; do arguments+=("$(sed -E 's#^(10[.]0[.]0[.]|m)([0-9]+):(~/)?#/share/home/m\\2/#' <<<"$argument")"); done
exec cp "\${arguments[@]}"`;

const PREPARE = `
  mkdir -p /share/home /etc/sudoers.d
  useradd --uid 4000 --create-home --home-dir "/share/home/$(hostname)" --shell /bin/bash ${USER}
  echo '${USER} ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/${USER}
  cat >/usr/local/bin/scp <<'END'\n${SCP}\nEND
  chmod 755 /usr/local/bin/scp`;

async function control(...args: readonly string[]): Promise<string> {
  try {
    return (await promisify(execFile)(SCRIPT, args, { timeout: TIMEOUT_MS, maxBuffer: 64 << 20 })).stdout;
  } catch (error) {
    const { message, stdout } = error as Error & { stdout: string };
    throw new Error(`${message}${stdout}`, { cause: error });
  }
}

export class Machine {
  readonly name: string;
  readonly address: string;
  /** The user's home directory, as the test's own process sees it. */
  readonly home: string;
  readonly #directory: string;
  readonly #shell: Shell;

  constructor(directory: string, number: number) {
    this.name = `m${number}`;
    this.address = `10.0.0.${number}`;
    this.#directory = directory;
    const home = `/share/home/${this.name}`;
    this.home = path.join(directory, home);
    const asUser = ['setpriv', `--reuid=${USER}`, `--regid=${USER}`, '--init-groups', '--reset-env'];
    this.#shell = new Shell({
      cwd: directory,
      env: process.env,
      timeoutMs: TIMEOUT_MS,
      variables: `${home}/.variables`,
      wrapper: [SCRIPT, 'run', directory, this.name, ...asUser, 'env', `--chdir=${home}`],
    });
  }

  /** Runs a command as an ordinary user with sudo. Variables and functions persist, so run one command at a time. */
  run(command: string): Promise<string> {
    // `set -e` alone ignores the failure of `a` in `a && b`.
    return this.#shell.run(`${command}\n(exit $?)`).catch((error: Error) => {
      throw new Error(`on ${this.name}: ${error.message}`);
    });
  }

  /** Runs commands of the manual as that user, and checks what they print to the terminal. */
  async follow(lines: readonly Line[]): Promise<void> {
    for (const line of lines) assertPrints(line, await this.run(`{ ${line.text}\n} 2>&1`));
  }

  /** Runs a script in a new shell, and returns its trimmed output. Use it to prepare and to inspect the machine. */
  async runAsRoot(script: string): Promise<string> {
    return (await control('run', this.#directory, this.name, 'bash', '-euo', 'pipefail', '-c', script)).trim();
  }

  /** Copies a file into the user's home directory. */
  async receive(file: string): Promise<void> {
    await copyFile(file, path.join(this.home, path.basename(file)));
  }

  /** A property of a unit, such as `ActiveState`. */
  show(unit: string, property: string): Promise<string> {
    return this.runAsRoot(`systemctl show ${unit} --value --property ${property}`);
  }

  /** Kills every process, and boots again. It does not wait for the enabled units. */
  async reboot(): Promise<void> {
    await control('reboot', this.#directory, this.name);
  }
}

export type Machines = AsyncDisposable & {
  /** m1 at 10.0.0.1, and so on. */
  readonly all: readonly Machine[];
  /** The directory that every machine sees as `/share`. */
  readonly share: string;
};

export async function bootMachines(count: number): Promise<Machines> {
  const directory = await mkdtemp(path.join(os.tmpdir(), 'quorate-machines-'));
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => rm(directory, { recursive: true }));
  cleanup.defer(async () => void (await control('stop', directory)));
  await control('start', directory, String(count));
  const all = Array.from({ length: count }, (_, index) => new Machine(directory, index + 1));
  await Promise.all(all.map((machine) => machine.runAsRoot(PREPARE)));
  const running = cleanup.move();
  return { all, share: path.join(directory, 'share'), [Symbol.asyncDispose]: () => running.disposeAsync() };
}
