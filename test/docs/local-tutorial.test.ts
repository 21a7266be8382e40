// @test {"needs": ["lsof"], "releaseOnly": true}

/** Runs the walkthrough of the local tutorial in a terminal, against a cluster like that of `npm start` on other ports. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UpCluster } from '../cli/testing/cluster.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { assertPrints, linesOf, root } from './console-lines.ts';
import { shellIn } from './loopback.ts';
import { Terminal } from './terminal.ts';

const PAGE = 'docs/getting-started/local-cluster.md';

/** Maps each port range of the tutorial to an offset in the test's free ports. */
const BLOCKS: readonly (readonly [first: number, offset: number])[] = [
  [2379, 0],
  [2479, 6],
  [2579, 8],
];
const PORTS = 14;

test('the walkthrough of the local tutorial works after the commands of the README', {
  timeout: 600_000,
  skip: process.platform === 'linux' ? false : 'platform: the terminal is one of Linux',
}, async () => {
  await using directory = await temporaryDirectory();
  const first = await freePorts(PORTS);
  const portOf = (port: number): number => {
    const [begin, offset] = BLOCKS.findLast(([begin]) => begin <= port)!;
    return first + offset + port - begin;
  };
  const exchange = (text: string): string =>
    text.replace(/(127\.0\.0\.1:|--port )(\d+)/g, (_, before, port) => `${before}${portOf(Number(port))}`);
  const data = `${directory.path}/.quorate`;
  await using cluster = start(['up', `--port=${first}`, `--data-dir=${data}`]);
  await cluster.printed('The cluster is ready');

  const endpoints = [2379, 2381, 2383].map((port) => exchange(`http://127.0.0.1:${port}`)).join(',');
  const env = { QUORATE_ENDPOINTS: endpoints, PATH: `${root}/bin:${process.env['PATH']}` };
  await using terminal = await Terminal.open(directory.path, env);
  for (const line of linesOf('README.md', 'Try it locally'))
    assertPrints(line, await terminal.type(exchange(line.text).replace(/^npx /, '')));
  let blamedRevision = '';
  for (const line of linesOf(PAGE, 'Walkthrough')) {
    const text = exchange(line.text).replace('REVISION', blamedRevision);
    if (text.startsWith('kill -9 ')) {
      await terminal.type(text);
      await cluster.printed('m1 was killed by SIGKILL');
    } else if (text.startsWith('quorate watch')) {
      // The later revisions include the background writes.
      await terminal.type('wait');
      await terminal.type(text);
      // The watch misses a put that is sent before it has connected.
      await until('the watch to be connected', () => isWatched(endpoints.split(',')));
    } else if (text.startsWith('quorate put config/')) {
      await terminal.type(text);
      for (const shown of line.shown) await terminal.prints(shown.replace('…', ''));
    } else if (text.startsWith('quorate blame')) {
      blamedRevision = /^ *(\d+) .*green/m.exec(await terminal.type(text))![1]!;
    } else if (text.startsWith('quorate member list')) {
      await until('m4 to join', async () => (/m4 +Voter/.test(await terminal.type(text)) ? true : null));
    } else if (text.startsWith('quorate rewind')) {
      const shown = line.shown.map((each) => each.replace(/(Type yes: )yes/, '$1'));
      assertPrints({ text, shown }, await terminal.respond(text, 'Type yes: ', 'yes\n'));
    } else if (text.startsWith('quorate up')) {
      assert.match(await terminal.respond(text, 'The cluster is ready', '\x03'), /127\.0\.0\.1/);
    } else {
      assertPrints(line, await terminal.type(text));
    }
  }
});

test('the etcdctl commands of the local tutorial work', async () => {
  await using directory = await temporaryDirectory();
  await using cluster = await UpCluster.start();
  const firstPort = Number(new URL(cluster.endpoints[0]!).port);
  const shell = shellIn(directory.path);
  await shell.run('export ETCDCTL_COMMAND_TIMEOUT=60s ETCDCTL_DIAL_TIMEOUT=60s');
  for (const line of linesOf(PAGE, 'Use etcdctl')) {
    const text = line.text.replace(/127\.0\.0\.1:(\d+)/g, (_, port) => `127.0.0.1:${firstPort + Number(port) - 2379}`);
    assertPrints(line, await shell.run(text));
  }
});

async function isWatched(endpoints: readonly string[]): Promise<true | null> {
  const metrics = await Promise.all(
    endpoints.map(async (url) => (await fetch(`${url}/metrics`).catch(() => null))?.text() ?? ''),
  );
  return metrics.some((text) => /^quorate_watchers [1-9]/m.test(text)) ? true : null;
}
