/** The test that no request within the size limit stops a small member. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LocalCluster } from '../../harness/local-cluster.ts';
import { listTargets, type Target } from './targets.ts';

const ROOT = { name: 'root', password: 'secret' };

async function enableAuth(url: string): Promise<string> {
  const post = async (path: string, body: object) => {
    const response = await fetch(`${url}/v3/auth/${path}`, { method: 'POST', body: JSON.stringify(body) });
    assert.equal(response.status, 200, path);
    return (await response.json()) as { token: string };
  };
  await post('user/add', ROOT);
  await post('role/add', { name: 'root' });
  await post('user/grant', { user: 'root', role: 'root' });
  await post('enable', {});
  return (await post('authenticate', ROOT)).token;
}

/** These calls succeed, and end the validity of the token. */
const disablesAuth = ({ name }: Target) => Number(/disable$/i.test(name));

/** Transactions have the only inputs that nest. */
const getsEveryInput = (target: Target): boolean => /txn$/i.test(target.name) || disablesAuth(target) === 1;

/** @param stride 1 sends every input, 5 every fifth */
export function testExtremeInput(stride: number): void {
  for (const hasToken of [false, true]) testCaller(hasToken, stride);
}

function testCaller(hasToken: boolean, stride: number): void {
  test(`a member with 256 MiB responds to extreme input in every call, ${hasToken ? 'from root' : 'without a token'}`, async (t) => {
    const cluster = await LocalCluster.form(1, ['--memory-limit=256MiB']);
    t.after(() => cluster.remove());
    const url = cluster.urls[0]!;
    const token = await enableAuth(url);
    const targets = [...listTargets(url, hasToken ? token : null)].sort((a, b) => disablesAuth(a) - disablesAuth(b));
    for (const [index, target] of targets.entries()) {
      // Calls share most shapes, so each call and each caller starts with another one.
      let position = index + Number(hasToken);
      for (const [shape, body] of target.inputs) {
        if (position++ % stride !== 0 && !getsEveryInput(target)) continue;
        await assert.doesNotReject(target.send(body), `${target.name}: ${shape}`);
      }
    }
    const headers = hasToken ? {} : { authorization: `Bearer ${token}` };
    const response = await fetch(`${url}/v1/kv/after`, { method: 'PUT', headers, body: 'v' });
    assert.equal(response.status, 200, await response.text());
  });
}
