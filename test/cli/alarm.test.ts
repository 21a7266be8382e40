import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeMember, json } from '../../client/testing/fake-member.ts';
import { run } from './testing/program.ts';

test("names members by Quorate's IDs, and fails if a full disk keeps its alarm", async () => {
  const fullDisk = { alarm: 'NOSPACE', memberID: String(0x8e9e05c52164694dn) };
  let alarms = [fullDisk, { alarm: 'CORRUPT' }];
  await using member = await FakeMember.start((response, asked) => {
    const members = [{ id: 2, etcd_id: '8e9e05c52164694d', name: 'm2' }];
    if (asked.body === '{"action":"DEACTIVATE","alarm":"CORRUPT"}') alarms = [fullDisk];
    json(200, asked.path === '/v1/cluster' ? { config_index: 1, members } : { header: {}, alarms })(response, asked);
  });
  const env = { QUORATE_ENDPOINTS: member.url };
  assert.deepEqual(JSON.parse((await run(['alarm', 'list', '--json'], { env })).stdout).alarms, [
    { alarm: 'NOSPACE', member_id: 2, name: 'm2' },
    { alarm: 'CORRUPT', member_id: 0, name: null },
  ]);
  const { code, stdout, stderr } = await run(['alarm', 'disarm'], { env });
  assert.equal(code, 1);
  assert.match(stdout, /^DISARMED .*\nCORRUPT +0 .*\n$/);
  assert.match(stderr, /the NOSPACE alarm of member 2 is still active: free disk space/);
});
