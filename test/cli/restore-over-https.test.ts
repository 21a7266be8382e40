/** A restore from a server with a private CA, configured as `podTemplate` would for the fetching container. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { issue, makeCa, makeTlsPaths } from '../../node/transport/testing/certificates.ts';
import { podTemplate } from '../../operator/resources/pod-template.ts';
import { clusterOf, desired } from '../../operator/resources/testing/specs.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { run } from './testing/program.ts';

test('fetches a snapshot from a server with a private CA once that CA is configured', async (t) => {
  const files = makeTlsPaths(t);
  await issue(await makeCa('the company'), files, ['localhost']);
  const server = createServer({ cert: readFileSync(files.certPath), key: readFileSync(files.keyPath) }, (_, response) =>
    response.end('an answer'),
  );
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  await using directory = await temporaryDirectory();
  const url = `https://localhost:${(server.address() as AddressInfo).port}/snapshot`;
  const fetchWith = async (env: readonly { name: string; value: string }[]): Promise<string> => {
    const cluster = clusterOf({ bootstrap: { restore: { url } }, podTemplate: { env: [...env] } });
    const container = podTemplate(cluster, desired, 'Voters').spec!.initContainers![0]!;
    // Kubernetes expands the variable, whose value comes from a Secret.
    const expanded = container.args!.map((arg) => arg.replace(/^\$\(\w+\)$/, url));
    const args = [...expanded.slice(0, -1), `${directory.path}/fetched`];
    const variables = Object.fromEntries((container.env ?? []).map(({ name, value = '' }) => [name, value]));
    return (await run(args, { env: variables })).stderr;
  };
  assert.match(
    await fetchWith([]),
    /^quorate: https:.* has a certificate from an unknown CA: set NODE_EXTRA_CA_CERTS .*\n$/,
  );
  assert.match(await fetchWith([{ name: 'NODE_EXTRA_CA_CERTS', value: files.caPath! }]), /is not a complete snapshot/);
});
