// @test {"needs": ["git-history", "mmdebstrap"], "releaseOnly": true}
/** Installs Quorate as an ordinary user on several kinds of machine, starts a cluster, and writes a key. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { SHIPPED_NODE_VERSION } from '../../tools/package/shipped-node.ts';
import { runCommand } from '../../tools/run-command.ts';
import { OLDEST_NODE } from '../package/installed.ts';
import { BareRoot, type Network } from './bare-root.ts';

type Machine = {
  readonly source: 'autocrlf-clone' | 'package';
  readonly node: string;
  readonly npm: string;
  readonly umask: string;
  /** The most that one process can allocate. */
  readonly memoryGiB: number;
};

/** The first machine also builds the package. bare-debian.test.ts covers a plain clone. */
const machines: readonly Machine[] = [
  { source: 'autocrlf-clone', node: SHIPPED_NODE_VERSION, npm: '12', umask: '027', memoryGiB: 2 },
  { source: 'package', node: OLDEST_NODE, npm: '11', umask: '022', memoryGiB: 2 },
];

const STEP_TIMEOUT_MS = 15 * 60_000;
const workTree = path.join(import.meta.dirname, '../..');
const scratch = mkdtempSync(path.join(tmpdir(), 'quorate-machines-'));
const installed = new Set<Machine>();
let root: BareRoot;

before(() => {
  root = BareRoot.create();
  root.copyRegistryAccess();
  // Commit the work tree elsewhere, so that the clones have its uncommitted changes.
  git('init', '--bare', 'origin');
  const origin = ['--git-dir=origin', `--work-tree=${workTree}`];
  git(...origin, 'add', '--all');
  git(...origin, '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--message=all');
});

after(() => {
  root?.remove();
  rmSync(scratch, { recursive: true });
});

for (const machine of machines) {
  const { source, node, npm, umask, memoryGiB } = machine;
  test(`${source}: Node ${node}, npm ${npm}, umask ${umask}, ${memoryGiB} GiB`, () => {
    install(machine);
    const output = run(
      machine,
      `${source === 'package' ? 'npx quorate up' : 'npm start'} > ../start.log 2>&1 &
      until grep -qs 'The cluster is ready' ../start.log; do
        kill -0 $! || { cat ../start.log; exit 1; }
        sleep 0.2
      done
      npx quorate put greeting hello --timeout=60s
      npx quorate get greeting --timeout=60s --endpoints=http://127.0.0.1:2383
      ${source === 'package' ? 'node_modules/.bin' : 'bin'}/quorate-etcd --version`,
    );
    assert.match(output, /^revision 2\nhello\n?etcd Version: /);
  });
}

function install(machine: Machine): void {
  if (installed.has(machine)) return;
  installNodeAndNpm(machine);
  if (machine.source === 'package') installPackage(machine);
  else installClone(machine);
  installed.add(machine);
}

function installNodeAndNpm(machine: Machine): void {
  root.installNode(`machine-${machines.indexOf(machine)}`, machine);
  const versions = run(machine, 'test "$(id -u)" != 0; node --version; npm --version');
  assert.ok(versions.startsWith(`v${machine.node}\n${machine.npm}.`), versions);
}

function installClone(machine: Machine): void {
  const clone = `clone-${machines.indexOf(machine)}`;
  git('clone', '--config=core.autocrlf=true', 'origin', clone);
  root.copyWorkTree(path.join(scratch, clone), clone);
  // Copying applies the umask.
  const output = run(machine, `cp -R ~/${clone}/. . && npm ci`, 'host');
  assert.doesNotMatch(output, /warn|error/i);
}

function installPackage(machine: Machine): void {
  const builder = machines[0]!;
  install(builder);
  run(builder, 'npm pack --pack-destination ~', 'host');
  run(machine, 'echo {} > package.json && npm install ~/quorate-*.tgz', 'host');
}

/** Runs a script in the machine's project directory, and returns its output. */
function run(machine: Machine, script: string, network: Network = 'loopback'): string {
  const home = `~/machine-${machines.indexOf(machine)}`;
  const login = `set -e; umask ${machine.umask}; ulimit -d ${machine.memoryGiB * 2 ** 20}
    export PATH=${home}/bin:$PATH npm_config_update_notifier=false npm_config_loglevel=error
    mkdir -p ${home}/project; cd ${home}/project`;
  const { status, output } = root.run(`${login}\n${script}`, network, STEP_TIMEOUT_MS);
  assert.equal(status, 0, `${script}\n${output}`);
  return output;
}

function git(...args: string[]): void {
  runCommand('git', args, { cwd: scratch });
}
