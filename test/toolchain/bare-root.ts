/**
 * Builds a Debian root file system with only the README's prerequisites, and runs commands in it as an ordinary user.
 * The build takes more than a minute, so it is kept in the user's cache directory.
 */
import { type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  existsSync,
  mkdirSync,
  mkdtempDisposableSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { runCommand } from '../../tools/run-command.ts';
import { cacheDirectory } from '../../tools/test-runner/cache-directory.ts';

const SUITE = 'bookworm';
/** Debian has no Node.js 26, so `installNode` adds it. */
const PREREQUISITES = ['libatomic1', 'ca-certificates'];
const options = [
  '--variant=minbase',
  `--include=${PREREQUISITES.join(',')}`,
  '--aptopt=Acquire::Languages "none"',
  '--dpkgopt=path-exclude=/usr/share/doc/*',
  '--dpkgopt=path-exclude=/usr/share/man/*',
  '--dpkgopt=path-exclude=/usr/share/locale/*',
  '--customize-hook=chroot "$1" useradd --create-home --shell /bin/bash newcomer',
];

/** The ordinary user's home directory inside the root file system. */
const HOME = '/home/newcomer';

const INSTALL_TIMEOUT_MS = 5 * 60_000;

export type Network = 'host' | 'loopback';

export class BareRoot {
  readonly #directory: string;

  static create(): BareRoot {
    const tarball = cachedTarball();
    const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-bare-'));
    const root = new BareRoot(directory);
    root.#asRoot('chmod 755 "$1" && tar -x -C "$1" -f "$2" --exclude="./dev/*"', [directory, tarball]);
    return root;
  }

  private constructor(directory: string) {
    this.#directory = directory;
  }

  /** Copies the tracked files of a work tree to a directory in the user's home. */
  copyWorkTree(tree: string, name: string): void {
    this.#asRoot(
      `mkdir "$1${HOME}/$3" && cd "$2" &&
      comm -z -23 <(git -c safe.directory='*' ls-files -z | sort -z) <(git -c safe.directory='*' ls-files -z --deleted | sort -z) |
      tar -c --null -T - | tar -x --no-same-owner -C "$1${HOME}/$3" &&
      chroot "$1" chown -R newcomer:newcomer "${HOME}/$3"`,
      [this.#directory, tree, name],
    );
  }

  /** Copies one file to a path in the user's home, creating directories owned by the user. */
  copyFile(file: string, name: string): void {
    this.#asRoot(
      `chroot --userspec=newcomer:newcomer "$1" bash -c 'mkdir -p "$(dirname "$0")" && cat > "$0"' "${HOME}/$3" < "$2"`,
      [this.#directory, file, name],
    );
  }

  /** Copies the host's registry access: npm configuration, name resolution and certificates. */
  copyRegistryAccess(): void {
    const configs = ['globalconfig', 'userconfig'].map((key) => npmConfig(key)).filter((file) => existsSync(file));
    const npmrc = configs.map((file) => readFileSync(file, 'utf8')).join('\n');
    const files = ['/etc/resolv.conf', '/etc/hosts', '/etc/ssl/certs/ca-certificates.crt', npmConfig('cafile')];
    const staging = mkdtempSync(path.join(os.tmpdir(), 'quorate-npmrc-'));
    try {
      writeFileSync(path.join(staging, 'npmrc'), npmrc);
      this.#asRoot(`cp "$2" "$1${HOME}/.npmrc" && chroot "$1" chown newcomer "${HOME}/.npmrc"`, [
        this.#directory,
        path.join(staging, 'npmrc'),
      ]);
    } finally {
      rmSync(staging, { recursive: true });
    }
    for (const file of files.filter((name) => name.startsWith('/') && existsSync(name))) {
      this.#asRoot('mkdir -p "$1$(dirname "$2")" && cp -L "$2" "$1$2"', [this.#directory, file]);
    }
  }

  /** Runs a Bash script as the ordinary user. All its child processes end with it. */
  run(script: string, network: Network, timeoutMs: number): { status: number | null; output: string } {
    // Without --norc, Bash may take the socket on its standard input for a remote login, and read bashrc.
    const enter = `
      mount --rbind /dev "$1/dev"
      mount -t proc proc "$1/proc"
      test "$2" = host || ip link set lo up
      exec chroot --userspec=newcomer:newcomer "$1" /usr/bin/env -i "\${@:4}" bash --norc -c "$3"`;
    const result = spawnSync(
      'unshare',
      [
        ...mapUsers(),
        '--mount',
        '--pid',
        '--fork',
        '--kill-child',
        ...(network === 'host' ? [] : ['--net']),
        ...['bash', '--norc', '-euc', enter, 'bash', this.#directory, network, `exec 2>&1; ${script}`],
        ...environment(),
      ],
      { encoding: 'utf8', timeout: timeoutMs, killSignal: 'SIGKILL', maxBuffer: 64 * 1024 * 1024 },
    );
    if (result.error !== undefined) throw new Error(`${script}: ${result.error.message}\n${result.stdout}`);
    return { status: result.status, output: `${result.stdout}${result.stderr}` };
  }

  /** Installs Node.js and a major version of npm from the registry, with their commands in `~/PREFIX/bin`. */
  installNode(prefix: string, versions: Readonly<Record<'node' | 'npm', string>>): void {
    using scratch = mkdtempDisposableSync(path.join(os.tmpdir(), 'quorate-node-'));
    const packages = { node: `node-linux-${process.arch}@${versions.node}`, npm: `npm@${versions.npm}` };
    for (const [name, spec] of Object.entries(packages)) {
      const file = runCommand('npm', ['pack', '--silent', spec], { cwd: scratch.path }).trim();
      this.copyFile(path.join(scratch.path, file), `${prefix}/${name}.tgz`);
    }
    const script = `set -e; cd ~/${prefix}
      tar -xzf node.tgz --strip-components=1 package/bin/node
      tar -xzf npm.tgz
      for name in npm npx; do ln -s ../package/bin/$name-cli.js bin/$name; done
      chmod +x bin/*`;
    const { status, output } = this.run(script, 'loopback', INSTALL_TIMEOUT_MS);
    if (status !== 0) throw new Error(`cannot install Node.js ${versions.node}: ${output}`);
  }

  remove(): void {
    this.#asRoot('rm -rf "$1"', [this.#directory]);
  }

  #asRoot(script: string, args: readonly string[]): void {
    const command = ['bash', '-euo', 'pipefail', '-c', script, 'bash', ...args];
    expectSuccess(
      isRoot()
        ? spawnSync(command[0]!, command.slice(1), text)
        : spawnSync('unshare', [...mapUsers(), ...command], text),
    );
  }
}

const text = { encoding: 'utf8' } as const;

function isRoot(): boolean {
  return process.getuid?.() === 0;
}

/** Options that map an ordinary host user to root in a user namespace. */
function mapUsers(): string[] {
  return isRoot() ? [] : ['--user', '--map-auto', '--map-root-user'];
}

function environment(): string[] {
  // GOGC only tunes garbage collection in the compiler and the linter, which are written in Go.
  const passedOn = Object.entries(process.env).filter(([name]) =>
    /^(?:https?_proxy|no_proxy|npm_config_registry|GOGC)$/i.test(name),
  );
  return [
    `HOME=${HOME}`,
    'PATH=/usr/bin:/bin',
    'LANG=C.UTF-8',
    'NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt',
    ...passedOn.map(([name, value]) => `${name}=${value}`),
  ];
}

function npmConfig(key: string): string {
  const { stdout } = spawnSync('npm', ['config', 'get', key], { ...text, cwd: os.tmpdir() });
  return stdout.trim();
}

function cachedTarball(): string {
  const digest = createHash('sha256')
    .update(JSON.stringify([SUITE, options]))
    .digest('hex')
    .slice(0, 12);
  const tarball = path.join(cacheDirectory, `${SUITE}-${digest}.tar`);
  if (existsSync(tarball)) return tarball;
  mkdirSync(cacheDirectory, { recursive: true });
  const building = `${tarball}.${process.pid}.tar`;
  try {
    expectSuccess(spawnSync('mmdebstrap', [...options, SUITE, building], text));
    renameSync(building, tarball);
  } finally {
    rmSync(building, { force: true });
  }
  return tarball;
}

function expectSuccess(result: SpawnSyncReturns<string>): void {
  if (result.status === 0) return;
  throw new Error(`${result.error?.message ?? `exit ${result.status}`}\n${result.stdout}\n${result.stderr}`);
}
