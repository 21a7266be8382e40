// @test {"needs": []}

/** Installs `quorate-client` from its tarball, and uses it as the READMEs show, and on Bun and Deno. */
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { createClient } from '../../client/index.ts';
import { deadEndpoint } from '../../client/testing/fake-member.ts';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { ReloadingTls } from '../../node/transport/tls/tls.ts';
import { packClient } from '../../tools/package/pack.ts';
import { Program } from '../cli/testing/program.ts';
import { root } from '../docs/console-lines.ts';
import { until } from '../harness/until.ts';
import { Project } from './installed.ts';

const RUNTIMES = [
  { name: 'bun', version: '1.5.0', args: ['--no-install'] },
  { name: 'deno', version: '2.9.6', args: ['run', '--allow-net=127.0.0.1', '--allow-env', '--no-lock'] },
];

const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
const blocks = ['README.md', 'client/README.md', 'docs/reference/client.md'].flatMap((file) =>
  [...read(file).matchAll(/```ts\n(.*?)```/gs)].map(([, block]) => block!),
);

describe('the installed client', { timeout: 20 * 60_000 }, () => {
  let project: Project;

  before(async () => {
    project = await Project.create();
    const zod = `zod@${JSON.parse(read('package.json')).dependencies.zod}`;
    await project.install(
      packClient(project.directory),
      zod,
      ...RUNTIMES.map(({ name, version }) => `${name}@${version}`),
    );
  });

  after(() => project?.[Symbol.asyncDispose]());

  /** Writes an example to a file, with the definitions that it takes from earlier examples. */
  async function writeExample(block: string, endpoint = 'http://127.0.0.1:2379'): Promise<string> {
    const file = `readme-${blocks.indexOf(block)}.mts`;
    const client =
      "import { createClient } from 'quorate-client';\nconst client = createClient({ endpoints: ['http'] });";
    const source = `${block.includes('createClient') ? '' : client}\n${block}`;
    await project.write(file, source.replace(/\['http.*?\]/, JSON.stringify([endpoint])));
    return file;
  }

  async function startExample(text: string, endpoint: string): Promise<Program> {
    const block = blocks.find((one) => one.includes(text)) ?? assert.fail(`no example has ${text}`);
    return new Program(project.path(await writeExample(block, endpoint)), []);
  }

  test("the READMEs' examples compile", async () => {
    assert.ok(blocks.length > 5);
    const files = await Promise.all(blocks.map((block) => writeExample(block)));
    const typeRoots = [path.join(root, 'node_modules/@types')];
    await project.compile(files, { module: 'nodenext', typeRoots, types: ['node'] });
  });

  test("a collection and a registration compile for ES2023 without Node's types", async () => {
    const program = `
      import { type Client, collection, register, type Schema } from 'quorate-client';
      export async function run(client: Client, schema: Schema<string, number>): Promise<number | null> {
        await using _ = await register(client, 'key', 'value');
        // @ts-expect-error: a put takes the input type.
        await collection(client, 'a/', schema).put('name', 1);
        return collection(client, 'a/', schema).get('name');
      }`;
    for (const file of ['types.mts', 'types.cts']) await project.write(file, program);
    await project.compile(['types.mts', 'types.cts'], { module: 'nodenext', types: [] });
  });

  test("the READMEs' collections, expiring keys and registration run", async (t) => {
    const { url } = await startTestApi(t);
    const client = createClient({ endpoints: [url] });
    for (const text of ["'sessions/42'", "'requests/ada'", 'flags.entries()']) {
      const { code, stderr } = await (await startExample(text, url)).ended;
      assert.equal(code, 0, stderr);
    }
    assert.equal((await client.leases()).length, 2);

    await using application = await startExample("live.get('checkout')", url);
    await application.printed('{ enabled: true }');
    await client.put('flags/checkout', '{"enabled":false}');
    await application.printed('{ enabled: false }');

    await using _ = await startExample('register(', url);
    await until(async () => (await client.count({ prefix: 'services/api/' })) === 1);
  });

  for (const { name, version, args } of RUNTIMES) {
    test(`the client works on ${name} ${version}`, async (t) => {
      const [ca, paths] = [await makeCa('ca'), makeTlsPaths(t)];
      await issue(ca, paths, ['127.0.0.1']);
      const secure = await startTestApi(t, {
        tls: { files: new ReloadingTls(paths, () => undefined), clientCertificates: 'Require' },
      });
      const [cert, key] = [paths.certPath, paths.keyPath].map((file) => readFileSync(file, 'utf8'));
      const batching = await startTestApi(t);
      let batchCount = 0;
      batching.member.admission.onRequestEnd(({ isEnvelope }) => {
        if (isEnvelope) batchCount++;
      });
      const setup = {
        url: (await startTestApi(t)).url,
        batchUrl: batching.url,
        deadUrl: await deadEndpoint(),
        secureUrl: secure.url,
        tls: { ca: ca.pem, cert, key },
        otherCa: (await makeCa('other')).pem,
      };
      cpSync(path.join(import.meta.dirname, 'other-runtime.mjs'), project.path('other-runtime.mjs'));
      const output = await project.run(project.path(`node_modules/.bin/${name}`), [...args, 'other-runtime.mjs'], {
        SETUP: JSON.stringify(setup),
        DENO_DIR: project.path('deno-cache'),
        DENO_NO_UPDATE_CHECK: '1',
        DO_NOT_TRACK: '1',
        NO_PROXY: '127.0.0.1',
      });
      assert.deepEqual([output, batchCount], ['passed\n', 2]);
    });
  }
});
