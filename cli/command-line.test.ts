import assert from 'node:assert/strict';
import { test } from 'node:test';
import { completeWord, resolveWords } from './command-line.ts';
import { quorateProgram } from './program.ts';

const program = await quorateProgram((name) => ['get', 'lease', 'role', 'completion', 'txn'].includes(name));

test('connection options can precede the command and the subcommand', () => {
  const resolved = (line: string) => resolveWords(program, line.split(' ')).args.join(' ');
  assert.equal(resolved('--endpoints a:1 --json get k'), 'get --endpoints a:1 --json k');
  assert.equal(resolved('--user=me lease --timeout 1s grant 5'), 'lease grant --user=me --timeout 1s 5');
  assert.equal(resolved('--user lease get -- --json'), 'get --user lease -- --json');
  assert.equal(resolved('--json misspelled'), 'misspelled --json');
  for (const line of ['get --json lease', 'help get', '--version', 'lease --help']) assert.equal(resolved(line), line);
});

test('commands, options and choices are completed from the definitions', () => {
  const completed = (line: string) => completeWord(program, line.split(' ')).candidates.map(([name]) => name);
  assert.deepEqual(completed('ex'), ['export']);
  assert.deepEqual(completed('help ex'), ['export']);
  assert.deepEqual(completed('--endpoints a:1 lease k'), ['keep-alive']);
  assert.deepEqual(completed('--endpoints = a : 1 lease k'), ['keep-alive']);
  assert.deepEqual(completed('get k --ke'), ['--keys-only', '--key']);
  assert.deepEqual(completed('role grant-permission --timeout 1s app read'), ['read', 'readwrite']);
  assert.deepEqual(completed('completion '), ['bash', 'zsh', 'fish']);
  assert.deepEqual(completed('--ca '), []);
});

test('file names are completed only where a path belongs', () => {
  const acceptsPath = (line: string) => completeWord(program, line.split(' ')).acceptsPath;
  for (const line of ['txn ', 'get --ca ', 'get --ca = c', 'get --ca=c', 'get k > ', 'etcd --data-dir '])
    assert.equal(acceptsPath(line), true, line);
  for (const line of ['get ', 'get --ca file ', 'get --user ', 'txn file ', 'zz'])
    assert.equal(acceptsPath(line), false, line);
});

test('help leads to a subcommand', () => {
  assert.deepEqual(resolveWords(program, ['help', 'lease', 'grant']).args, ['lease', 'grant', '--help']);
});
