/** Builds and runs `tests/common` from the Go module go.etcd.io/etcd/tests/v3, unchanged. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, open, readFile, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheDirectory } from '../../../tools/test-runner/cache-directory.ts';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';
import { inNamespaces } from '../namespaces.ts';
import { testsRealEtcd } from '../server-under-test.ts';

/** The module of the robustness tests, which pins the version of etcd's tests and tools. */
const MODULE = join(import.meta.dirname, '../robustness/etcd-tests');
const BUILT = join(cacheDirectory, 'etcd-suite');
const TEST_TIMEOUT = '10m';

export type Result = {
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** The path of the output of the test and its servers. */
  readonly log: string;
  /** The lines of the log that name the failed subtests and assertions. */
  readonly failures: string;
};

export class EtcdSuite {
  /** Holds the programs, fixtures and logs of this run. */
  readonly directory: string;

  /** The first build takes minutes. Later ones use Go's build cache. */
  static async build(): Promise<EtcdSuite> {
    const directory = await mkdtemp(join(tmpdir(), 'quorate-etcd-suite-'));
    await go(['test', '-c', '-tags', 'e2e', '-o', join(BUILT, 'common'), 'go.etcd.io/etcd/tests/v3/common']);
    await mkdir(join(directory, 'bin'));
    const programs = {
      etcdctl: await buildProgram('etcdctl'),
      etcdutl: await buildProgram('etcdutl'),
      etcd: testsRealEtcd ? await buildProgram('server') : await writeLauncher(directory),
    };
    for (const [name, path] of Object.entries(programs)) await symlink(path, join(directory, 'bin', name));
    // The tests read their certificates from ../fixtures.
    const source = await go(['list', '-m', '-f', '{{.Dir}}', 'go.etcd.io/etcd/tests/v3']);
    await mkdir(join(directory, 'fixtures'));
    await cp(join(source.trim(), 'fixtures'), join(directory, 'fixtures'), { recursive: true });
    await mkdir(join(directory, 'logs'));
    return new EtcdSuite(directory);
  }

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** The names of the top-level tests that match a Go regular expression. */
  async list(pattern: string): Promise<string[]> {
    const { stdout } = await promisify(execFile)(join(BUILT, 'common'), ['-test.list', pattern]);
    return stdout.split('\n').filter((line) => line.startsWith('Test'));
  }

  /** Runs one top-level test. It gets its own namespaces, because every test uses the same ports. */
  async run(name: string): Promise<Result> {
    const log = join(this.directory, 'logs', `${name}.log`);
    const [program, ...args] = inNamespaces([
      join(BUILT, 'common'),
      `-bin-dir=${join(this.directory, 'bin')}`,
      '-test.v',
      '-test.failfast',
      `-test.run=^${name}$`,
      `-test.timeout=${TEST_TIMEOUT}`,
    ]);
    await using output = await open(log, 'w');
    const child = spawn(program, args, { cwd: join(this.directory, 'logs'), stdio: ['ignore', output.fd, output.fd] });
    const [code] = await once(child, 'close');
    const text = await readFile(log, 'utf8');
    const failures = text.match(/^\s*(?:--- FAIL|Error Trace|Error|panic):.*/gm)?.join('\n') ?? '';
    if (code !== 0) return { outcome: 'failed', log, failures };
    return { outcome: text.includes(`\n--- PASS: ${name} `) ? 'passed' : 'skipped', log, failures };
  }
}

/** `bin/quorate-etcd` would load a checkout's sources, which uses up much of the ten seconds that most tests allow. */
async function writeLauncher(directory: string): Promise<string> {
  const path = join(directory, 'quorate-etcd');
  // The tests give their servers a new environment, in which RocksDB might not find its libraries.
  const words = ['env', `LD_LIBRARY_PATH=${process.env['LD_LIBRARY_PATH'] ?? ''}`, process.execPath, CLI];
  const command = words.map((word) => `'${word.replaceAll("'", "'\\''")}'`).join(' ');
  await writeFile(path, `#!/bin/sh\nexec ${command} etcd "$@"\n`, { mode: 0o755 });
  return path;
}

/** Builds a program of the etcd release that the suite belongs to, and returns its path. */
export async function buildProgram(module: string): Promise<string> {
  const path = join(BUILT, module);
  await go(['build', '-trimpath', '-ldflags', '-s -w', '-o', path, `go.etcd.io/etcd/${module}/v3`], {
    CGO_ENABLED: '0',
  });
  return path;
}

async function go(args: readonly string[], variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const { stdout } = await promisify(execFile)('go', args, { cwd: MODULE, env: { ...process.env, ...variables } });
  return stdout;
}
