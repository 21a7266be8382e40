// @test {"runsAlone": true, "releaseOnly": true}
// `npm pack` rewrites the package.json that other tests load and copy.

/** Tests the npm packages as users get them: installed in an empty directory and run with the user's own Node. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { ReloadingTls } from '../../node/transport/tls/tls.ts';
import { hostPlatform, platforms } from '../../tools/image/platforms.ts';
import { packForLinux } from '../../tools/package/linux-package.ts';
import { packPackages, type Tarballs } from '../../tools/package/pack.ts';
import { bundledOnly } from '../../tools/package/packed-manifest.ts';
import { Program } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { startTrustedServer } from '../kubectl/trusted-server.ts';
import { copyCheckout } from './copy-checkout.ts';
import { OLDEST_CLIENT_NODE, OLDEST_NODE, Project } from './installed.ts';

const root = path.join(import.meta.dirname, '../..');
const MAX_INSTALLED_MIB = 190;

describe('the npm packages', {
  skip: process.platform !== 'linux' && 'platform: npm has no Node of another version here',
  timeout: 30 * 60_000,
}, () => {
  let project: Project;
  let tarballs: Tarballs;
  let oldestNode: string;
  let oldestClientNode: string;
  let cluster: Program;
  let endpoint: string;
  const tarballCountsAtSteps: number[] = [];

  before(async () => {
    project = await Project.create();
    tarballs = await packPackages(project.path('tarballs'), () => {
      tarballCountsAtSteps.push(readdirSync(project.path('tarballs')).length);
    });
    const node = `node-linux-${process.arch}`;
    const nodes = [`oldest-node@npm:${node}@${OLDEST_NODE}`, `oldest-client-node@npm:${node}@${OLDEST_CLIENT_NODE}`];
    await project.install(tarballs.quorate, tarballs.client, ...nodes);
    oldestNode = project.path('node_modules/oldest-node/bin/node');
    oldestClientNode = project.path('node_modules/oldest-client-node/bin/node');
    const port = await freePorts(6);
    endpoint = `http://127.0.0.1:${port}`;
    cluster = new Program(project.path('node_modules/quorate/bin/quorate.cjs'), [
      'up',
      `--port=${port}`,
      `--data-dir=${project.path('data')}`,
    ]);
    await cluster.printed('The cluster is ready');
  });

  after(async () => {
    await cluster?.[Symbol.asyncDispose]();
    await project?.[Symbol.asyncDispose]();
  });

  /** Runs the command with the oldest Node as the system Node. */
  const quorate = (...args: string[]): Promise<string> =>
    project.run(oldestNode, ['node_modules/quorate/bin/quorate.cjs', ...args], { QUORATE_ENDPOINTS: endpoint });

  test('each package declares the oldest Node that it is tested on', () => {
    const rangeOf = (name: string): string =>
      JSON.parse(readFileSync(project.path(`node_modules/${name}/package.json`), 'utf8')).engines.node;
    assert.deepEqual(
      [`${rangeOf('quorate')}.0`, `${rangeOf('quorate-client')}.0.0`],
      [`>=${OLDEST_NODE}`, `>=${OLDEST_CLIENT_NODE}`],
    );
  });

  test('packing reports a step before each tarball', () => {
    assert.deepEqual(tarballCountsAtSteps, [0, 1, 2, 3]);
  });

  test('the packaged commands run: a cluster with its web UI, the operator, and kubectl quorate', async () => {
    await quorate('put', 'greeting', 'hello');
    assert.equal((await quorate('get', 'greeting')).trim(), 'hello');
    assert.match(await (await fetch(`${endpoint}/ui`)).text(), /<title>Quorate/);
    assert.match(await quorate('operator', '--help'), /RaftCluster/);
    assert.match(await project.run(oldestNode, ['node_modules/.bin/kubectl-quorate', '--help']), /kubectl quorate/);
    assert.match(await project.run(project.path('node_modules/.bin/quorate-etcd'), ['--version']), /^etcd Version: /);
  });

  test('the plugin reads a kubeconfig with the bundled client-node, whose license is included', async () => {
    await using server = await startTrustedServer();
    const args = ['node_modules/.bin/kubectl-quorate', 'status', `--kubeconfig=${server.kubeconfig}`];
    await assert.rejects(project.run(oldestNode, args, server.env), /no RaftCluster found in namespace default/);
    assert.ok(!existsSync(project.path('node_modules/@kubernetes')));
    const licenses = readFileSync(project.path('node_modules/quorate/dist/THIRD-PARTY-LICENSES'), 'utf8');
    assert.match(licenses, /^@kubernetes\/client-node [\d.]+: Apache-2.0$/m);
  });

  test('the bundled packages are not installed as dependencies', () => {
    for (const name of bundledOnly) assert.ok(!existsSync(project.path(`node_modules/${name}`)), name);
  });

  test('only the bundles of the operator and the plugin contain client-node', () => {
    const containing = filesOf(tarballs.quorate).filter(
      (file) =>
        !file.endsWith('.code-cache') &&
        readFileSync(project.path(`node_modules/quorate/${file}`), 'utf8').includes('@kubernetes/client-node/dist/'),
    );
    assert.deepEqual(containing, ['dist/cli/commands/operator.js', 'dist/kubectl/main.js']);
  });

  for (const name of ['quorate/client', 'quorate-client']) {
    test(`${name} runs on Node ${OLDEST_CLIENT_NODE}, and import and require() load the same instance`, async () => {
      const body = `
        const client = createClient({ endpoints: [process.env.ENDPOINT], fetch: tlsFetch({}) });
        await client.put('${name}', process.version);
        console.log((await client.get('${name}')).value, (await import('${name}')).createClient === createClient);`;
      const esm = `import { createClient } from '${name}'; import { tlsFetch } from '${name}/tls'; ${body}`;
      const commonJs = `
        const { createClient } = require('${name}');
        const { tlsFetch } = require('${name}/tls');
        (async () => { ${body} })();`;
      for (const args of [
        ['--input-type=module', '--eval', esm],
        ['--input-type=commonjs', '--eval', commonJs],
      ]) {
        const output = await project.run(oldestClientNode, args, { ENDPOINT: endpoint });
        assert.equal(output.trim(), `v${OLDEST_CLIENT_NODE} true`);
      }
    });
  }

  test(`nodeFetch runs on Node ${OLDEST_CLIENT_NODE} over TLS, as ESM and as CommonJS, and loads no undici`, async (t) => {
    const [ca, files] = [await makeCa('ca'), makeTlsPaths(t)];
    await issue(ca, files, ['127.0.0.1']);
    const tls = { files: new ReloadingTls(files, () => {}), clientCertificates: 'Require' } as const;
    const env = { ENDPOINTS: `${endpoint} ${(await startTestApi(t, { tls })).url}`, FILES: JSON.stringify(files) };
    const body = `
      const { readFileSync } = await import('node:fs');
      const { caPath, certPath, keyPath } = JSON.parse(process.env.FILES);
      const [ca, cert, key] = [caPath, certPath, keyPath].map((file) => readFileSync(file, 'utf8'));
      for (const url of process.env.ENDPOINTS.split(' ')) {
        const client = createClient({ endpoints: [url], fetch: nodeFetch({ ca, cert, key }) });
        const { revision } = await client.put('large', 'x'.repeat(1e6));
        for await (const { events } of client.watch({ key: 'large', startRevision: revision })) {
          console.log(events.length, (await client.get('large')).value.length);
          break;
        }
      }
      console.log(Object.getOwnPropertySymbols(globalThis).some(({ description }) => description.includes('undici')));`;
    for (const name of ['quorate/client', 'quorate-client']) {
      const esm = `import { createClient } from '${name}'; import { nodeFetch } from '${name}/node'; ${body}`;
      const commonJs = `
        const { createClient } = require('${name}');
        const { nodeFetch } = require('${name}/node');
        (async () => { ${body} })();`;
      for (const args of [
        ['--input-type=module', '--eval', esm],
        ['--input-type=commonjs', '--eval', commonJs],
        ['--no-experimental-require-module', '--input-type=commonjs', '--eval', commonJs],
      ]) {
        assert.equal(
          await project.run(oldestClientNode, args, env),
          '1 1000000\n1 1000000\nfalse\n',
          `${name} ${args[0]}`,
        );
      }
    }
  });

  test('tools that cannot require() an ES module get the client as CommonJS', async () => {
    for (const directory of ['quorate/dist/client/commonjs', 'quorate-client/commonjs']) {
      const program = `
        const { createClient } = require('./node_modules/${directory}/index.js');
        createClient({ endpoints: [process.env.ENDPOINT] }).count().then((count) => console.log(count > 0));`;
      const args = ['--no-experimental-require-module', '--input-type=commonjs', '--eval', program];
      assert.equal((await project.run(oldestClientNode, args, { ENDPOINT: endpoint })).trim(), 'true');
    }
  });

  test("the client compiles under strict TypeScript without Node's types, as ESM and as CommonJS", async () => {
    const program = (name: string): string => `
      import { type Client, createClient, QuorateError } from '${name}';
      import { nodeFetch } from '${name}/node';
      import { tlsFetch } from '${name}/tls';
      export const fast: Client = createClient({ endpoints: ['https://localhost'], fetch: nodeFetch({ ca: 'PEM' }) });
      const client: Client = createClient({ endpoints: ['https://localhost'], fetch: tlsFetch({ ca: 'PEM' }) });
      export const value: Promise<string | undefined> = client.get('key').then((pair) => pair?.value);
      export const isQuorate = (error: unknown): error is QuorateError => error instanceof QuorateError;
      // @ts-expect-error: a key is text or bytes, unless the declarations were not found and anything is.
      void client.get(1);`;
    const files = ['a.mts', 'a.cts', 'b.mts', 'b.cts'];
    for (const file of files) {
      await project.write(file, program(file.startsWith('a') ? 'quorate/client' : 'quorate-client'));
    }
    for (const module of ['nodenext', 'node16']) await project.compile(files, { module, types: [] });
  });

  test('the packages contain the runtime files, and no tests or sources', () => {
    const [product, client] = [filesOf(tarballs.quorate), filesOf(tarballs.client)];
    for (const file of [...product, ...client].filter((one) => !one.startsWith('examples/'))) {
      assert.doesNotMatch(file, /\.test\.|\/(?:testing|test|bench|tools)\/|(?<!\.d)\.ts$|tsconfig/);
    }
    for (const file of ['README.md', 'LICENSE', 'bin/quorate.cjs', 'dist/cli/main.js', 'dist/client/index.d.ts']) {
      assert.ok(product.includes(file), file);
    }
    for (const file of ['README.md', 'LICENSE', 'index.js', 'index.d.ts', 'tls.js', 'commonjs/index.js']) {
      assert.ok(client.includes(file), file);
    }
    const manifest = JSON.parse(readFileSync(project.path('node_modules/quorate-client/package.json'), 'utf8'));
    assert.deepEqual(Object.keys(manifest.dependencies).sort(), ['eventsource-parser', 'undici']);
  });

  test("the links in the packages' READMEs lead to installed files", () => {
    for (const file of ['quorate/README.md', 'quorate/client/README.md', 'quorate-client/README.md']) {
      const readme = project.path(`node_modules/${file}`);
      const links = [...readFileSync(readme, 'utf8').matchAll(/\]\((?!https?:)([^)#]+)/g)];
      assert.ok(links.length > 0, file);
      for (const [, link] of links) assert.ok(existsSync(path.join(readme, '..', link!)), `${file} links to ${link}`);
    }
  });

  for (const { npm: arch } of platforms) {
    test(`the package for ${arch} has the universal package's files, and no binaries for another platform`, () => {
      const files = filesOf(tarballs[arch]);
      const isBinary = (file: string): boolean => file.includes('/prebuilds/');
      const isCodeCache = (file: string): boolean => file.endsWith('.code-cache');
      assert.equal(files.filter(isCodeCache).length, arch === process.arch ? 3 : 0);
      const isProgramFile = (file: string): boolean =>
        !isBinary(file) && !isCodeCache(file) && !file.startsWith('node_modules/');
      assert.deepEqual(files.filter(isProgramFile), filesOf(tarballs.quorate).filter(isProgramFile));
      assert.deepEqual(files.filter(isBinary), [
        `node_modules/rocksdb-native/prebuilds/linux-${arch}/rocksdb-native.node`,
      ]);
    });
  }

  test(`a global installation for this architecture takes at most ${MAX_INSTALLED_MIB} MiB, and runs a cluster`, async () => {
    await using machine = await Project.create();
    await machine.install('--global', `--prefix=${machine.directory}`, tarballs[hostPlatform().npm]);
    const installedMiB = Number.parseInt(await machine.run('du', ['-sm', '.']), 10);
    assert.ok(installedMiB <= MAX_INSTALLED_MIB, `${installedMiB} MiB`);

    const port = await freePorts(6);
    const command = machine.path('bin/quorate');
    await using members = new Program(command, ['up', `--port=${port}`, `--data-dir=${machine.path('data')}`]);
    await members.printed('The cluster is ready');
    const put = [command, 'put', 'greeting', 'hello', `--endpoints=http://127.0.0.1:${port}`];
    assert.equal(await machine.run(oldestNode, put), 'revision 2\n');
    assert.match(await machine.run(machine.path('bin/quorate-etcd'), ['--version']), /^etcd Version: /);
  });

  test('npm refuses the package for another architecture', async () => {
    await using machine = await Project.create();
    await assert.rejects(machine.install(process.arch === 'x64' ? tarballs.arm64 : tarballs.x64), /EBADPLATFORM/);
  });

  test('the package for an architecture builds reproducibly, also with another umask and other file times', async () => {
    await using builder = await Project.create();
    await builder.run('sh', ['-c', 'umask 077 && tar --touch --no-same-permissions -xzf "$0"', tarballs.quorate]);
    await builder.run('cmp', [await packForLinux(builder.path('package'), 'x64', builder.directory), tarballs.x64]);
  });

  test('packing leaves client-node among the dependencies of the checkout', () => {
    const { dependencies } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
    assert.ok('@kubernetes/client-node' in dependencies);
  });

  test('npm builds the same package from a git URL', async () => {
    const repository = project.path('repository');
    copyCheckout(repository);
    // Omit the large dependencies that packing does not need. They take 30 s of CPU time.
    const manifest = JSON.parse(readFileSync(path.join(repository, 'package.json'), 'utf8'));
    const needed = ['typescript', '@types/node', 'esbuild'];
    delete manifest.dependencies['@aws-sdk/client-s3'];
    delete manifest.dependencies['rocksdb-native'];
    Object.assign(manifest, {
      devDependencies: Object.fromEntries(needed.map((name) => [name, manifest.devDependencies[name]])),
      optionalDependencies: {},
    });
    writeFileSync(path.join(repository, 'package.json'), JSON.stringify(manifest));
    const identity = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
    for (const args of [
      ['init', '--quiet'],
      ['add', '.'],
      [...identity, 'commit', '--quiet', '--message=all'],
    ]) {
      execFileSync('git', args, { cwd: repository });
    }
    mkdirSync(project.path('of-git'));
    const pack = ['pack', '--prefer-offline', '--pack-destination=of-git', `git+file://${repository}`];
    await project.run('npm', pack);
    const packed = project.path(`of-git/${path.basename(tarballs.quorate)}`);
    assert.deepEqual(filesOf(packed), filesOf(tarballs.quorate));
  });

  test('a checkout runs its current sources, even after an interrupted pack', async () => {
    const checkout = project.path('checkout');
    copyCheckout(checkout);
    symlinkSync(path.join(root, 'node_modules'), path.join(checkout, 'node_modules'));
    mkdirSync(path.join(checkout, 'dist/client'), { recursive: true });
    writeFileSync(path.join(checkout, 'dist/client/index.js'), 'throw new Error("stale");');
    writeFileSync(path.join(checkout, 'client/index.ts'), 'export const edited: string = "edited";');
    writeFileSync(
      path.join(checkout, 'examples/try.ts'),
      "import { edited } from 'quorate/client'; console.log(edited);",
    );
    assert.equal((await project.run(process.execPath, ['checkout/examples/try.ts'])).trim(), 'edited');
    // Link the package, as npm does for a directory.
    symlinkSync(checkout, project.path('node_modules/linked'));
    const program = "import { edited } from 'linked/client'; console.log(edited);";
    const output = await project.run(process.execPath, ['--input-type=module', '--eval', program]);
    assert.equal(output.trim(), 'edited');
  });
});

/** The sorted file names under the tarball's top-level directory. */
function filesOf(tarball: string): string[] {
  const list = execFileSync('tar', ['--list', '--verbose', '--gzip', '--file', tarball], { encoding: 'utf8' });
  return list
    .trim()
    .split('\n')
    .filter((line) => !line.startsWith('d'))
    .map((line) => line.replace(/^.*? package\//, ''))
    .sort();
}
