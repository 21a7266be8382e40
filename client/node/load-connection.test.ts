import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { TLSSocket } from 'node:tls';
import { issueCa, issueCertificate, issueClientCertificate } from '../../operator/certificates/issue.ts';
import { createClient } from '../client.ts';
import { loadConnection } from './index.ts';

const directory = mkdtempSync(join(tmpdir(), 'quorate-connection-'));
after(() => rmSync(directory, { recursive: true }));
const endpoints = ['https://127.0.0.1:1'];

function write(name: string, content: string | object): string {
  writeFileSync(join(directory, name), typeof content === 'string' ? content : JSON.stringify(content));
  return join(directory, name);
}

test('a client presents the certificate that is beside the file, and then a renewed one', async (t) => {
  const validity = { nowMs: Date.now(), lifetimeMs: 3_600_000 };
  const ca = await issueCa('ca', validity);
  const own = await issueCertificate(ca, ['127.0.0.1'], validity);
  const options = { ca: ca.certificatePem, cert: own.certificatePem, key: own.keyPem, requestCert: true };
  const server = createServer(options, ({ socket }, response) => {
    response.setHeader('connection', 'close').end((socket as TLSSocket).getPeerCertificate().subject.CN);
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const issue = async (name: string): Promise<void> => {
    const { certificatePem, keyPem } = await issueClientCertificate(ca, name, validity);
    write('app.crt', certificatePem);
    write('app.key', keyPem);
  };
  write('ca.crt', ca.certificatePem);
  await issue('first');
  const connection = loadConnection(
    write('tls.json', { endpoints: [url], ca: 'ca.crt', cert: 'app.crt', key: 'app.key' }),
  );
  assert.deepEqual(createClient(connection).endpoints, [url]);
  assert.equal(await (await connection.fetch!(url)).text(), 'first');
  await issue('second');
  assert.equal(await (await connection.fetch!(url)).text(), 'second');
});

test('a password or a token is read for each login', () => {
  write('secret', 'old\n');
  const { user, password } = loadConnection(write('user.json', { endpoints, user: 'app', 'password-file': 'secret' }));
  const { token } = loadConnection(
    write('token.json', `\ufeff${JSON.stringify({ endpoints, 'token-file': 'secret' })}`),
  );
  write('secret', 'new\r\n');
  assert.deepEqual([user, (password as () => string)(), (token as () => string)()], ['app', 'new', 'new']);
});

test('a password file can be UTF-16, and invalid bytes are never replaced', () => {
  const file = write('user.json', { endpoints, user: 'app', 'password-file': 'secret' });
  writeFileSync(join(directory, 'secret'), '\ufeffgr\xfcn\r\n', 'utf16le');
  assert.equal((loadConnection(file).password as () => string)(), 'gr\xfcn');
  writeFileSync(join(directory, 'secret'), 'gr\xfcn', 'latin1');
  assert.throws(() => loadConnection(file), /secret is not UTF-8/);
});

for (const [content, message] of [
  ['a-password', /bad\.json: it is not JSON: use UTF-8, [a-z ]*$/],
  ['{\n"endpoints": [],\n}', /not JSON \(line 3 column 1\)/],
  [[], /must be a JSON object/],
  [{}, /"endpoints" must be a list/],
  [{ endpoints: ['10.0.0.1:2379'] }, /"endpoints" must be a list/],
  [{ endpoints, cacert: 'ca.crt' }, /unknown field "cacert"/],
  [{ endpoints, ca: '' }, /"ca" must be a string/],
  [{ endpoints, cert: 'app.crt' }, /must be used together/],
  [{ endpoints, 'password-file': 'secret' }, /requires "user"/],
  [{ endpoints, user: 'app', 'token-file': 'secret' }, /exclude each other/],
  [{ endpoints, ca: 'missing.crt' }, /bad\.json: .*missing\.crt/],
  [{ endpoints, cert: 'bad.json', key: 'bad.json' }, /a certificate and its key/],
] as const) {
  test(`${JSON.stringify(content)} is rejected`, () =>
    assert.throws(() => loadConnection(write('bad.json', content)), { message }));
}
