import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resolveWords } from './command-line.ts';
import { describeIgnoredVariables } from './etcdctl-equivalents.ts';
import { quorateProgram } from './program.ts';
import { addUsageAdvice } from './usage-advice.ts';

for (const [line, advice] of [
  ['get k -w json', /use --json/],
  ['-wjson get k', /use --json/],
  ['--cacert=ca.pem lease list', /use --ca\n/],
  ['get k --rev 1', /use --revision/],
  ['watch k --rev 1', /'--rev': use --start-revision\n$/],
  ['get k --print-value-only', /omit it/],
  ['get k --count-only', /--prefix --count/],
  ['get a z', /for a range, use etcdctl/],
  ['--json endpoint health --cluster', /use quorate status/],
  ['endpoint hashkv', /with etcdctl/],
  ['lease timetolive 1 --keys', /use quorate lease status/],
  ['lock jobs', /with etcdctl/],
  ['set k v', /'set': use quorate put\n$/],
  ['watch k -- echo changed', /while read/],
  ['kv get k', /omit 'kv'/],
  ['get -recurse k', /--prefix/],
  ['history k', /quorate blame/],
  ['put jvm -Xmx512m', /-- KEY VALUE/],
  ['put k my secret', /but got 3: quote a value that contains spaces\n$/],
  ['user add bob secret', /but got 2\.\n$/],
  ['put k v --leese 1', /Did you mean --lease/],
] as const) {
  test(`quorate ${line} names the next step`, async (t) => {
    let error = '';
    const program = await quorateProgram(
      (name) => line.split(' ').includes(name),
      (message) => (error = message),
    );
    program.hook('preAction', () => assert.fail('the command was accepted'));
    const words = resolveWords(program, line.split(' '));
    t.mock.method(process.stderr, 'write', () => true);
    await assert.rejects(program.parseAsync(words.args, { from: 'user' }), { name: 'CommanderError' });
    assert.match(addUsageAdvice(error, words), advice);
  });
}

test("etcdctl's variables cause a warning unless the equivalent is set", () => {
  const env = { ETCDCTL_ENDPOINTS: 'a:1', ETCDCTL_CACERT: 'ca.pem', ETCDCTL_USER: '', ETCDCTL_API: '3' };
  assert.deepEqual(
    describeIgnoredVariables(env, (option) => option === 'ca'),
    ['quorate ignores ETCDCTL_ENDPOINTS: use QUORATE_ENDPOINTS'],
  );
});
