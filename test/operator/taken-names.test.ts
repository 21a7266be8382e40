/** A foreign object has the name of one child object at a time. The operator reports it and leaves it unchanged. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { everything, findChildren, foreignContent, runLifecycle } from './lifecycle.ts';
import { OperatorWorld } from './operator-world.ts';

for (const [title, { kind, metadata }] of await findChildren()) {
  test(`a foreign ${title} stays unchanged through creation, backup, renewal and deletion`, async () => {
    const world = new OperatorWorld(everything);
    const foreign = world.create(kind, metadata.name, foreignContent);
    const statuses = (await runLifecycle(world)).map(({ status }) => status);
    // A refused Job reaches the status in the same operator's next reconciliation, which backups.test.ts covers.
    const reports = JSON.stringify(kind === 'Job' ? world.events : statuses);
    assert.deepEqual(world.get(kind, metadata.name), foreign);
    assert.equal(reports.includes(`NameTaken: ${title} `), kind !== 'ServiceAccount');
  });
}
