/** A backup reveals only its own contents, and not the key that signs the tokens of the live cluster. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test, { after } from 'node:test';
import { ArchivedLog } from '../../backup/catalog/archived-log.ts';
import { Catalog } from '../../backup/catalog/catalog.ts';
import { DirectoryDestination } from '../../backup/destination/directory.ts';
import { readLogChunks } from '../../node/data-directory/log/chunk-codec.ts';
import type { Entry } from '../../node/raft/types.ts';
import { temporaryDirectory } from '../harness/temporary-directory.ts';
import { nodeConfig } from './configs.ts';
import { runCommand } from './run-command.ts';
import { runMember } from './run-member.ts';

/** It outlasts the test, because a member writes to its directory until it has stopped. */
const root = await temporaryDirectory();
after(() => root[Symbol.asyncDispose]());
const pathOf = (name: string): string => join(root.path, name);

const TIMEOUTS = { 'request-timeout': '60s', 'stop-timeout': '10m' };

async function logIn(url: string): Promise<{ authorization: string }> {
  const body = JSON.stringify({ name: 'root', password: 'secret' });
  const response = await fetch(`${url}/v3/auth/authenticate`, { method: 'POST', body });
  return { authorization: `Bearer ${((await response.json()) as { token: string }).token}` };
}

async function readEntries(url: string, first: number, last: number): Promise<Entry[]> {
  const { body } = await fetch(`${url}/v1/log?from=${first}`, { headers: await logIn(url) });
  const entries: Entry[] = [];
  for await (const some of readLogChunks(body!)) {
    entries.push(...some);
    if (entries.length > last - first) break;
  }
  return entries;
}

test('no backup, snapshot file or archived log has the live key, and a restored copy shares no tokens', async (t) => {
  const config = await nodeConfig({ 'data-dir': pathOf('live'), 'bootstrap-expect': '1', ...TIMEOUTS });
  const live = await runMember(t, config);
  const run = (line: string) => runCommand(`${line} --endpoints ${live.url} --user root:secret --timeout 60s`);
  const backUp = async (): Promise<{ index: number; cluster_id: string }> =>
    JSON.parse(await run(`backup run --to ${pathOf('backups')} --json`));
  const first = await backUp();
  for (const line of ['user add root:secret', 'auth enable', 'put k before', 'put k after']) await run(line);
  const second = await backUp();
  const entries = await readEntries(live.url, first.index + 1, second.index);
  await new ArchivedLog(new Catalog(new DirectoryDestination(pathOf('backups')), first.cluster_id)).add(entries);

  await runCommand(`backup verify --replay --from ${pathOf('backups')}`);
  await runCommand(`backup restore --from ${pathOf('backups')} --out ${pathOf('backup')}`);
  await runCommand(`backup restore --from ${pathOf('backups')} --to 2 --out ${pathOf('replayed')}`);
  await run(`snapshot save ${pathOf('saved')}`);

  const copyConfig = await nodeConfig({ 'data-dir': pathOf('copy/m1'), ...TIMEOUTS });
  const members = `m1=${copyConfig.advertisePeer}`;
  await runCommand(`snapshot restore ${pathOf('replayed')} --data-dir ${pathOf('copy')} --initial-cluster ${members}`);
  const copy = await runMember(t, copyConfig);
  await copy.untilLogged('signing_key_replaced');
  for (const issuer of [live, copy]) {
    const headers = await logIn(issuer.url);
    for (const { url } of [live, copy])
      assert.equal((await fetch(`${url}/v1/kv/k`, { headers })).status, url === issuer.url ? 200 : 401);
  }

  await live.stop();
  await runCommand(`snapshot salvage ${pathOf('salvaged')} --data-dir ${pathOf('live')}`);
  const stored = globSync(`${pathOf('live')}/**`, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'));
  const [, secret] = /"tokenKey":"CertsUseRBACPrivKey1([\w+/]{56})"/.exec(stored.join())!;
  const exported = {
    log: Buffer.concat(entries.map(({ data }) => data)),
    ...Object.fromEntries(
      ['backup', 'replayed', 'saved', 'salvaged'].map((name) => [name, readFileSync(pathOf(name))]),
    ),
  };
  for (const [name, bytes] of Object.entries(exported)) {
    assert.ok(!bytes.includes(secret!), `${name} has the live key`);
    assert.ok(bytes.includes('"tokenKey":"CertsUseRBACStandIn1'), `${name} lacks the stand-in`);
  }
});
