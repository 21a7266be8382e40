// @test {"needs": ["chromium", "nginx"]}

/** Runs the client's concurrent calls in a browser, behind nginx with TLS, compression and a path prefix. */
import assert from 'node:assert/strict';
import test from 'node:test';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { startTestApi } from '../../node/http-api/testing/start-test-api.ts';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { inBrowser, openPage } from './open-page.ts';
import { startNginx } from './start-nginx.ts';

type ClientModule = typeof import('../../client/index.ts');

test('a browser sends concurrent calls together through nginx', inBrowser, async (t) => {
  const { url, member } = await startTestApi(t);
  let servedBatchCount = 0;
  member.admission.onRequestEnd(({ isEnvelope }) => {
    if (isEnvelope) servedBatchCount++;
  });
  const paths = makeTlsPaths(t);
  await issue(await makeCa('test CA'), paths, ['db.example.com']);
  const locations = ['db', 'strict'].map((prefix) => `location /${prefix}/ { proxy_pass ${url}/; }`);
  const port = await startNginx(t, paths, `${locations.join(' ')} location = /strict/v1/batch { deny all; }`);
  const page = await openPage(t, `https://db.example.com:${port}/db`, '', { ignoreHTTPSErrors: true });
  const entryPoints = [fileURLToPath(new URL('../../client/index.ts', import.meta.url))];
  const { outputFiles } = await build({ entryPoints, bundle: true, format: 'esm', write: false });
  await page.route('**/client.js', (route) =>
    route.fulfill({ contentType: 'text/javascript', body: outputFiles[0]!.text }),
  );
  const createClient = (prefix: string) =>
    page.evaluateHandle(
      async ([file, endpoint]) => {
        const module: ClientModule = await import(file);
        const client = module.createClient({ endpoints: [endpoint], attemptTimeoutMs: 60_000 });
        await client.get('announcement');
        return client;
      },
      ['/client.js', `https://db.example.com:${port}/${prefix}`] as const,
    );

  for (const [prefix, version, batchCount] of [
    ['db', 1, 2],
    ['strict', 2, 0],
  ] as const) {
    servedBatchCount = 0;
    const items = await (await createClient(prefix)).evaluate(async (client) => {
      const keys = ['a', 'b:c', '/d', 'é'];
      await Promise.all(keys.map((key) => client.put(key, key)));
      return Promise.all(keys.map((key) => client.get(key).then((item) => `${item?.value} ${item?.version}`)));
    });
    assert.deepEqual(items, [`a ${version}`, `b:c ${version}`, `/d ${version}`, `é ${version}`]);
    assert.equal(servedBatchCount, batchCount);
  }

  const client = await createClient('db');
  member.gate = new Promise(() => {});
  const code = await client.evaluate((one) => {
    for (const key of ['a', 'b']) void one.get(key).catch(() => undefined);
    return one.get('a', { revision: -1 }).catch((error) => error.code);
  });
  assert.equal(code, 'invalid_request', 'nginx passes a result on while another call of the batch waits');
});
