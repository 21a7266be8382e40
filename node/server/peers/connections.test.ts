import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Membership } from '../../store/types.ts';
import type { Network } from '../../transport/types.ts';
import { Connections, type ConnectionsDependencies } from './connections.ts';

async function warningsOf(listed: string): Promise<unknown[]> {
  const logged: unknown[] = [];
  const connections = new Connections({
    self: 2,
    raft: { term: 1 },
    network: { start: async () => {} } as unknown as Network,
    observer: { log: (_level: string, event: string, fields: object) => void logged.push({ event, ...fields }) },
    options: { peerAddress: '10.0.0.3:2380' },
  } as unknown as ConnectionsDependencies);
  const members = [{ id: 2, name: 'm2', peerAddress: listed, incarnation: 'i' }];
  await connections.open({ members } as unknown as Membership);
  return logged;
}

test('a member that starts under another address than its cluster lists says so: when all have moved nobody else can', async () => {
  assert.deepEqual(await warningsOf('10.0.0.3:2380'), []);
  const [{ event, listed, advertised, remedy }] = (await warningsOf('10.0.0.2:2380')) as [Record<string, string>];
  assert.deepEqual([event, listed, advertised], ['own_address_differs', '10.0.0.2:2380', '10.0.0.3:2380']);
  assert.match(remedy!, /member update 2 --peer-urls=http:\/\/10\.0\.0\.3:2380/);
});
