// @test {"needs": ["git-history", "mmdebstrap"], "releaseOnly": true, "runsAlone": true}

/** Runs the README's commands as an ordinary user, on a Debian system that has only the README's prerequisites. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, test } from 'node:test';
import { SHIPPED_NODE_VERSION } from '../../tools/package/shipped-node.ts';
import { BareRoot } from './bare-root.ts';

const workTree = path.join(import.meta.dirname, '../..');
const minutes = 60_000;

let root: BareRoot;

before(
  () => {
    root = BareRoot.create();
    root.copyWorkTree(workTree, 'quorate');
    root.copyRegistryAccess();
    root.installNode('node', { node: SHIPPED_NODE_VERSION, npm: '11' });
  },
  { timeout: 10 * minutes },
);

after(() => root?.remove());

/** Runs a script in the copied work tree as the ordinary user. By default, only loopback is reachable. */
function type(script: string, network: 'host' | 'loopback' = 'loopback', timeoutMs = 4 * minutes): string {
  const { status, output } = root.run(`PATH=~/node/bin:$PATH; cd ~/quorate; ${script}`, network, timeoutMs);
  assert.equal(status, 0, output);
  return output;
}

test('the README names the commands that are tested here', () => {
  const readme = readFileSync(path.join(workTree, 'README.md'), 'utf8');
  for (const words of ['npm ci && npm start', 'npm ci && npm test', 'quorate put']) {
    assert.ok(readme.includes(words), words);
  }
});

test('npm ci succeeds without warnings', () => {
  const installed = type('test "$(id -u)" != 0 && npm ci', 'host', 6 * minutes);
  assert.match(installed, /added \d+ packages/);
  assert.doesNotMatch(installed, /warn|error|vulnerab|deprecated/i);
});

test('the whole of npm test passes', () => {
  assert.match(type('npm test', 'loopback', 14 * minutes), /^\d+ passed, 0 failed, 0 skipped$/m);
});

test('npm start runs a writable cluster, stops cleanly on Ctrl-C, and restarts with the same data', () => {
  const output = type(`
    set -m  # jobs are process groups, so that the signal reaches all of one as from a terminal
    start() {
      npm start > start.log 2>&1 &
      for try in $(seq 300); do
        grep -q 'The cluster is ready' start.log && return
        kill -0 $! || break
        sleep 0.2
      done
      cat start.log
      exit 1
    }
    stop() {
      kill -INT -- -$!
      wait $!
      echo "npm start ended with $?"
      cat start.log
      readlink /proc/[0-9]*/exe | grep node || echo no process is left
    }
    start
    npx quorate put greeting hello
    stop
    start
    echo "read: $(npx quorate get greeting --endpoints http://127.0.0.1:2381)"
    stop`);
  assert.match(output, /m1 .*127\.0\.0\.1:2379[\s\S]*127\.0\.0\.1:2381[\s\S]*127\.0\.0\.1:2383/, 'the table');
  assert.match(output, /^read: hello$/m);
  // A shell reports exit code 130 for a command that Ctrl-C ended.
  assert.equal(output.match(/^npm start ended with (?:0|130)$/gm)?.length, 2, output);
  assert.equal(output.match(/^no process is left$/gm)?.length, 2, output);
});
