import assert from 'node:assert/strict';
import test from 'node:test';
import { quorateCommand } from './member-commands.ts';
import { makeClusterDirectory, ProcessCluster } from './process-cluster.ts';
import { until } from './until.ts';

/** Makes the member's redirect of `//version` throw. */
const BUG = `import { ServerResponse } from 'node:http';
const { writeHead } = ServerResponse.prototype;
ServerResponse.prototype.writeHead = function (status, ...rest) {
  if (status === 307) throw new Error('injected bug');
  return writeHead.call(this, status, ...rest);
};`;

for (const logsToFiles of [true, false]) {
  test(`a member survives a contained error, but its test fails (logsToFiles: ${logsToFiles})`, async (t) => {
    t.mock.method(process.stderr, 'write', () => true);
    const cluster = new ProcessCluster(await makeClusterDirectory(), { logsToFiles });
    t.after(() => cluster.remove());
    const nodeFlags = [`--import=data:text/javascript,${encodeURIComponent(BUG)}`];
    await cluster.bootstrap(1, (member, initialMembers) => quorateCommand(member, { initialMembers, nodeFlags }));
    const member = cluster.members[0]!;
    const isReady = () =>
      fetch(`${member.url}/readyz`).then(
        ({ ok }) => ok,
        () => false,
      );
    await until('the member is ready', isReady);
    await assert.rejects(fetch(`${member.url}//version`));
    assert.ok(await isReady());
    const closed = new Promise((resolve) => member.process.once('close', resolve));
    await cluster.stop(member);
    await closed;
    assert.equal(member.process.exitCode, 0);
    await assert.rejects(cluster.shutDown(), /after an internal error:\n.*Error: injected bug\\n +at /);
  });
}
