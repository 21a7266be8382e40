import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Command } from 'commander';
import { define as follow } from './commands/follow.ts';
import { define as snapshot } from './commands/snapshot.ts';

for (const [define, args, option] of [
  [follow, ['--switch'], 'switchover'],
  [follow, ['--frozen'], 'writersStopped'],
  [follow, ['--without-source'], 'failover'],
  [snapshot, ['fetch', 'URL', 'FILE', '--go-on'], 'preserveRevisions'],
  [snapshot, ['restore', 'FILE', '--data-dir=data', '--go-on'], 'preserveRevisions'],
] as const) {
  test(`${args.join(' ')} sets ${option}, and the help omits the alias`, () => {
    const root = new Command().exitOverride();
    define(root);
    const command = root.commands.find((one) => one.name() === args[0]) ?? root;
    command.action(() => {});
    root.parse(args, { from: 'user' });
    assert.equal(command.opts()[option], true);
    assert.doesNotMatch(command.helpInformation(), new RegExp(`${args.at(-1)}\\s`));
  });
}
