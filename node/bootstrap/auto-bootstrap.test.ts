import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeMember, failure, json } from '../../client/testing/fake-member.ts';
import { bootstrapOrJoin } from './auto-bootstrap.ts';

test('a member that cannot join a cluster with authentication gets instructions for adding it', async () => {
  const status = { name: 'm4', incarnation: 'a', state: 'Parked', reason: 'NoData' };
  await using self = await FakeMember.start(json(200, status));
  await using cluster = await FakeMember.start(failure(401, 'unauthenticated'));
  const joining = bootstrapOrJoin({
    bootstrapMode: { kind: 'Join', urls: [cluster.url], replace: null },
    self: self.url,
    token: undefined,
    fetch,
    log: () => undefined,
    signal: new AbortController().signal,
    onProgress: () => undefined,
  });
  await assert.rejects(joining, ({ message }: Error) => message.includes(`quorate member add ${self.url}, and --user`));
});
