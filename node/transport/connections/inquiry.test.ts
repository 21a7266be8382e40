import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { test } from 'node:test';
import { systemClock } from '../../../platform/runtime/clock.ts';
import { until } from '../../../test/harness/until.ts';
import { parseAddress } from '../address.ts';
import { startMember } from '../testing/members.ts';
import { FrameType } from '../wire/frame-types.ts';
import { Connection } from './connection.ts';

test('a connection carries only one inquiry', async (t) => {
  const questions: unknown[] = [];
  const inquiries = {
    respond: (question: unknown) => new Promise(() => questions.push(question)),
    releasePort: async () => {},
  };
  const member = await startMember(t, 1, { options: { inquiries } });
  const socket = connect(parseAddress(member.network.address()));
  t.after(() => socket.destroy());
  const connection = new Connection(socket, systemClock, 1024, { frame: () => {}, ended: () => {} });
  for (const question of ['1', '2']) {
    connection.writer.begin(FrameType.Inquiry);
    connection.writer.text(question);
    connection.writer.end();
  }
  connection.flushSoon();
  await until(() => member.logged.some(({ event }) => event === 'peer_handshake_failed'));
  assert.deepEqual(questions, [1]);
});
