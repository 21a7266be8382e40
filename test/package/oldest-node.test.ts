// @test {"releaseOnly": true}

/** Runs members with the oldest supported Node.js. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { on, once } from 'node:events';
import { cpSync, readlinkSync, realpathSync, symlinkSync } from 'node:fs';
import { request } from 'node:http';
import { connect } from 'node:net';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { WebSocket } from 'ws';
import { createClient } from '../../client/index.ts';
import { tlsFetch } from '../../client/tls.ts';
import { GrpcClient } from '../../node/etcd/testing/grpc-client.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { compileProduct } from '../../tools/package/compile.ts';
import { Program } from '../cli/testing/program.ts';
import { assertPrints, linesOf, root } from '../docs/console-lines.ts';
import { freePorts } from '../harness/free-ports.ts';
import { etcdCommand, quorateCommand } from '../harness/member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from '../harness/process-cluster.ts';
import { until } from '../harness/until.ts';
import { copyCheckout } from './copy-checkout.ts';
import { OLDEST_NODE, Project } from './installed.ts';

const START_TIMEOUT_MS = 60_000;
/** The default is too short for a busy machine. */
const TIMEOUT = '--timeout=60s';

describe(`on Node ${OLDEST_NODE}`, {
  skip: process.platform !== 'linux' && 'platform: npm has no Node of another version here',
  timeout: 20 * 60_000,
}, () => {
  let project: Project;
  let node: string;

  before(async () => {
    project = await Project.create();
    await project.install(`oldest-node@npm:node-linux-${process.arch}@${OLDEST_NODE}`);
    node = realpathSync(project.path('node_modules/oldest-node/bin/node'));
    copyCheckout(project.path('trees/checkout'));
    cpSync(path.join(root, 'bin'), project.path('trees/package/bin'), { recursive: true });
    await compileProduct(project.path('trees/package/dist'));
    // Imports find the dependencies above a tree.
    symlinkSync(path.join(root, 'node_modules'), project.path('trees/node_modules'));
  });

  after(() => project?.[Symbol.asyncDispose]());

  test('a member ends the pipelined requests of a client that disconnects', async (t) => {
    const cluster = new ProcessCluster(await makeClusterDirectory());
    t.after(() => cluster.remove());
    await cluster.bootstrap(1, (member) => {
      const program = project.path('trees/package/bin/quorate.cjs');
      const [, ...args] = quorateCommand(member, { program, initialMembers: [member], flags: ['--log-level=error'] });
      return [node, ...args];
    });
    const { url, port } = cluster.members[0]!;
    await createClient({ endpoints: [url], timeoutMs: START_TIMEOUT_MS }).count();
    const hasWatches = async (count: number): Promise<boolean> =>
      (await (await fetch(`${url}/metrics`)).text()).includes(`\nquorate_watchers ${count}\n`);

    const socket = connect(port, '127.0.0.1');
    const body = JSON.stringify({ create_request: { key: btoa('color') } });
    socket.write(
      `POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`.repeat(2),
    );
    await until('both watches to start', () => hasWatches(2));
    socket.destroy();
    await until('both watches to end', () => hasWatches(0));
  });

  for (const tree of ['package', 'checkout']) {
    const launcher = (): string => project.path(`trees/${tree}/bin/quorate.cjs`);
    const quorate = async (args: readonly string[], env: NodeJS.ProcessEnv): Promise<string> => {
      const options = { env: { ...process.env, ...env } };
      const { stdout, stderr } = await promisify(execFile)(node, [launcher(), ...args], options);
      assert.doesNotMatch(stderr, /Warning/);
      return stdout;
    };

    test(`the ${tree} runs the README's tour, and stores a PUT that offers an upgrade to h2c`, async () => {
      const port = await freePorts(6);
      const endpoint = `http://127.0.0.1:${port}`;
      const env = { QUORATE_ENDPOINTS: endpoint };
      await using up = new Program(launcher(), ['up', `--port=${port}`, `--data-dir=${project.path(`${tree}-data`)}`], {
        node,
      });
      await up.printed('The cluster is ready');
      assert.equal(readlinkSync(`/proc/${up.child.pid}/exe`), node);

      for (const line of linesOf('README.md', 'Try it locally')) {
        const command = line.text.replace(/(?<=127\.0\.0\.1:)\d+/, (shown) => String(port + Number(shown) - 2379));
        assertPrints(line, await quorate([...command.replace('npx quorate ', '').split(' '), TIMEOUT], env));
      }
      assert.match(await (await fetch(`${endpoint}/ui`)).text(), /<title>Quorate/);

      const headers = { connection: 'Upgrade, HTTP2-Settings', upgrade: 'h2c', 'http2-settings': 'AAMAAABk' };
      const put = request(`${endpoint}/v1/kv/color`, { method: 'PUT', headers }).end('green');
      const [response] = await once(put, 'response');
      assert.equal(response.resume().statusCode, 200);
      assert.equal((await quorate(['get', 'color', TIMEOUT], env)).trim(), 'green');
    });

    test(`the ${tree} serves gRPC, WebSockets and a snapshot over TLS, and trusts the system's CAs`, async (t) => {
      const [ca, tls] = [await makeCa('ca'), makeTlsPaths(t)];
      await issue(ca, tls, ['127.0.0.1']);
      const cluster = new ProcessCluster(await makeClusterDirectory(), { tls });
      t.after(() => cluster.remove());
      await cluster.bootstrap(3, (member, all) => [
        node,
        launcher(),
        ...etcdCommand(member, all, ['--log-level=error']),
      ]);
      for (const url of cluster.urls) {
        await createClient({ endpoints: [url], fetch: tlsFetch({ ca: ca.pem }), timeoutMs: START_TIMEOUT_MS }).count();
      }
      const [first, second, third] = cluster.urls;

      const grpc = await GrpcClient.connect(t, first!, { ca: ca.pem });
      const watch = grpc.open('/etcdserverpb.Watch/Watch', ['etcdserverpb.WatchRequest', 'etcdserverpb.WatchResponse']);
      watch.send({ create_request: { key: Buffer.from('color') } });
      assert.equal((await watch.next())['created'], true);

      const socket = new WebSocket(`${second}/v3/watch`, { ca: ca.pem });
      const messages = on(socket, 'message', { close: ['close'] });
      await once(socket, 'open');
      socket.send(JSON.stringify({ create_request: { key: btoa('color') } }));
      await messages.next();

      const env = { QUORATE_ENDPOINTS: third, SSL_CERT_FILE: tls.caPath, NODE_USE_SYSTEM_CA: undefined };
      await quorate(['put', 'color', 'green', TIMEOUT], env);
      assert.equal(Buffer.from((await watch.next())['events'][0].kv.value).toString(), 'green');
      assert.equal(JSON.parse((await messages.next()).value![0]).result.events[0].kv.value, btoa('green'));
      socket.terminate();

      const snapshot = path.join(cluster.directory, 'snapshot');
      await quorate(['snapshot', 'save', snapshot, TIMEOUT], env);
      assert.match(await quorate(['snapshot', 'status', snapshot], {}), /^[0-9a-f]+ +2 /m);
    });
  }
});
