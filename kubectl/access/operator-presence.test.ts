import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeApi } from '../../operator/kube/types.ts';
import { operatorPresence } from './operator-presence.ts';

/** An API server with no operator pods, which returns the next Lease in the list on each read. */
function apiWith(leases: readonly { readonly resourceVersion: string; readonly renewTime: string }[]): KubeApi {
  let reads = 0;
  const list = async ({ plural }: { readonly plural: string }, { namespace }: { readonly namespace?: string }) => {
    if (plural !== 'leases' || namespace !== 'quorate-system') return { items: [] };
    const { resourceVersion, renewTime } = leases[Math.min(reads++, leases.length - 1)]!;
    const metadata = { name: 'quorate-operator', namespace, resourceVersion };
    return { items: [{ metadata, spec: { holderIdentity: 'one', renewTime } }] };
  };
  return { list } as unknown as KubeApi;
}

const longAgo = '2026-01-02T03:04:05.000000Z';

test('a Lease that is being renewed counts as held, regardless of its timestamp', async () => {
  const renewed = apiWith([
    { resourceVersion: '1', renewTime: longAgo },
    { resourceVersion: '2', renewTime: longAgo },
  ]);
  assert.deepEqual(await operatorPresence(renewed, 'apps', 1), { kind: 'Acts' });
});

test('a Lease that is not renewed means that no operator is running', async () => {
  const left = await operatorPresence(apiWith([{ resourceVersion: '1', renewTime: longAgo }]), 'apps', 1);
  assert.ok(left.kind === 'Absent');
  assert.match(left.why, /^the Lease quorate-system\/quorate-operator was last renewed \d+d ago$/);
});
