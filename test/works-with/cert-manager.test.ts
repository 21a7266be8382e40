// @test {"releaseOnly": true}

/** Tests that the certificate from the cert-manager example is valid for every name that clients use for a member. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { parseAllDocuments } from 'yaml';
import { clientService, leaderService, podHost } from '../../operator/api/names.ts';
import type { RaftCluster } from '../../operator/api/types.ts';
import { start } from '../cli/testing/program.ts';
import { freePorts } from '../harness/free-ports.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';

const SOURCE = fileURLToPath(new URL('cert-manager', import.meta.url));
const EXAMPLE = new URL('../../examples/kubernetes/cert-manager.yaml', import.meta.url);

type Manifest = { readonly apiVersion: string };
type Secret = Readonly<Record<'tls.crt' | 'tls.key' | 'ca.crt', string>>;

test("the example's certificate is valid for all names of a member", async () => {
  const objects = parseAllDocuments(readFileSync(EXAMPLE, 'utf8')).map((one) => one.toJS() as Manifest);
  const isTheirs = ({ apiVersion }: Manifest): boolean => apiVersion.startsWith('cert-manager.io/');
  const [cluster] = objects.filter((object) => !isTheirs(object)) as unknown as readonly RaftCluster[];
  const { name } = cluster!.metadata;
  const secret = (await issued(objects.filter(isTheirs)))[cluster!.spec.tls.client.secretName!]!;

  await using directory = await temporaryDirectory();
  const [ca, cert, key] = (['ca.crt', 'tls.crt', 'tls.key'] as const).map((entry) =>
    Buffer.from(secret[entry], 'base64'),
  );
  for (const [file, content] of Object.entries({ ca, cert, key }))
    await writeFile(`${directory.path}/${file}`, content!);
  const port = await freePorts(2);
  await using _member = start([
    'node',
    `--data-dir=${directory.path}/data`,
    `--listen-client=127.0.0.1:${port}`,
    `--listen-peer=127.0.0.1:${port + 1}`,
    ...['ca', 'cert', 'key'].map((file) => `--client-tls-${file}=${directory.path}/${file}`),
    // The operator presents the same certificate.
    '--client-tls-require-client-cert',
  ]);
  const ask = async (servername: string): Promise<string> => {
    const asked = request({ host: '127.0.0.1', port, path: '/v1/status', servername, ca, cert, key }).end();
    const [response] = await once(asked, 'response');
    return text(response);
  };
  const services = [clientService(name), leaderService(name)];
  const hosts = [
    podHost(`${name}-peers`, 'default', `${name}-0`),
    ...services.flatMap((service) => [service, `${service}.default`, `${service}.default.svc`]),
    'localhost',
  ];
  await until('the member', () => ask('localhost').catch(() => null));
  for (const host of hosts) assert.match(await ask(host), /"state":/, host);
  await assert.rejects(ask('elsewhere'), { code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});

/** The data of the Secrets that cert-manager creates for these objects, by name. */
function issued(objects: readonly object[]): Promise<Readonly<Record<string, Secret>>> {
  return new Promise((resolve, reject) => {
    const program = execFile('go', ['run', '.'], { cwd: SOURCE }, (error, stdout, stderr) => {
      if (error === null) resolve(JSON.parse(stdout) as Readonly<Record<string, Secret>>);
      else reject(new Error(stderr));
    });
    program.stdin!.end(JSON.stringify(objects));
  });
}
