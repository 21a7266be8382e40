import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../../test/harness/until.ts';
import type { TcpNetworkOptions } from '../options.ts';
import { issue, makeCa, makeTlsPaths } from '../testing/certificates.ts';
import { linkAll, startMember, type TestMember } from '../testing/members.ts';

const ca = await makeCa('peers');
const plaintext = { isPlaintext: true, listen: { host: '127.0.0.1', port: 0, isPlaintext: true } };
const TLS_HANDSHAKE = 0x16;

async function member(t: TestContext, id: number, options: Partial<TcpNetworkOptions> = {}): Promise<TestMember> {
  const tlsFiles = makeTlsPaths(t);
  await issue(ca, tlsFiles, ['127.0.0.1', 'localhost']);
  return startMember(t, id, { tlsFiles, options });
}

test('members with and without TLS connect, and the former use plaintext only while the peer asks for it', async (t) => {
  const members = [await member(t, 1), await member(t, 2, plaintext), await member(t, 3, plaintext)] as const;
  await linkAll(members);
  const [secure, plain] = members;
  const peer = plain.peer();
  await plain.network.close();
  await until(() => secure.disconnected.filter(({ from }) => from === plain.id).length >= 2);

  const firstBytes: number[] = [];
  const other = createServer((socket) => {
    socket
      .on('error', () => {})
      .once('data', (chunk: Buffer) => {
        firstBytes.push(chunk[0]!);
        socket.destroy();
      });
  });
  await once(other.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void other.close());
  secure.network.setPeers([{ ...peer, address: `127.0.0.1:${(other.address() as AddressInfo).port}` }], 3);
  await until(() => firstBytes.length >= 3);
  assert.deepEqual(new Set(firstBytes), new Set([TLS_HANDSHAKE]));
});

test('members connect with TLS over Unix sockets', async (t) => {
  const directory = dirname(makeTlsPaths(t).certPath);
  const onSocket = (id: number) => member(t, id, { usesUnixSockets: true, listen: { path: join(directory, `${id}`) } });
  await linkAll([await onSocket(1), await onSocket(2)]);
});
