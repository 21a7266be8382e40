import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clientUrlOf, parseMembers, parseUser } from './holders.ts';

test('members are separated by commas or spaces, and a repeated name adds an address', () => {
  const members = parseMembers(['a=10.0.0.1,b=DB.example.com:3379,', 'c=FD00:0::3, d=[fd00::4]:1', 'a=lb']);
  assert.deepEqual(members.map(clientUrlOf), [
    'https://10.0.0.1:2379',
    'https://db.example.com:3379',
    'https://[fd00::3]:2379',
    'https://[fd00::4]:1',
  ]);
  assert.deepEqual(members[0]!.hosts, ['10.0.0.1', 'lb']);
});

test('members can share a machine or a load balancer', () => {
  assert.equal(parseMembers(['a=127.0.0.1,b=127.0.0.1:2382']).length, 2);
  assert.equal(parseMembers(['a=10.0.0.1,a=lb,b=10.0.0.2,b=lb']).length, 2);
});

for (const [words, message] of [
  [',', /list the members/],
  ['10.0.0.1', /write NAME=ADDRESS/],
  ['../a=10.0.0.1', /a name has/],
  ['root=10.0.0.1', /the user root/],
  ['a=', /IP address or a host name/],
  ['a=https://10.0.0.1:2379', /IP address or a host name/],
  ['a=10.0.0.256', /IP address or a host name/],
  ['a=-db', /IP address or a host name/],
  ['a=*.example.com', /IP address or a host name/],
  ['a=10.0.1', /IP address or a host name/],
  ['a=10.0.0.1/24', /IP address or a host name/],
  ['a=fe80::1%eth0', /IP address or a host name/],
  ['a=0.0.0.0', /at which other machines reach/],
  ['a=db:65534', /from 1 to 65533/],
  ['a=db,a=lb:443', /ports 2379 and 443/],
  ['a=db,A=lb', /differ only in case/],
  ['a=db,b=db:2381', /same ports of db/],
] as const) {
  test(`${words} is a usage error`, () => assert.throws(() => parseMembers([words]), { message, exitCode: 2 }));
}

test("a user's name cannot leave its directory, or be taken for a flag", () => {
  assert.equal(parseUser('ann@example.com', 'user').name, 'ann@example.com');
  for (const name of ['', '..', 'a/b', '-a', 'a b', 'a'.repeat(65)])
    assert.throws(() => parseUser(name, 'user'), /not a valid name/);
});

test("root cannot be an application's name, because no role would restrict it", () => {
  assert.throws(() => parseUser('root', 'user'), { message: /pass --admin/, exitCode: 2 });
  assert.equal(parseUser('root', 'admin').name, 'root');
});
