import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import test from 'node:test';
import { ManualClock } from '../../test/harness/manual-clock.ts';
import type { FaultKind } from '../server/health/policy.ts';
import type { Connection } from './connection.ts';
import { testMover } from './testing/test-mover.ts';

class FakeConnection {
  readonly socket = new PassThrough();
  phase: Connection['phase'] = 'Open';

  goAway(): void {
    this.phase = 'GoingAway';
  }
}

/** A member with one long-standing connection. */
function start() {
  const clock = new ManualClock();
  const member = { cause: null as FaultKind | null };
  const logged: unknown[] = [];
  const mover = testMover({ cause: () => member.cause, clock, log: (...line) => void logged.push(line[2]) });
  const connect = (): FakeConnection => {
    const connection = new FakeConnection();
    mover.addConnection(connection.socket, connection);
    return connection;
  };
  const connection = connect();
  const watch = (expectsInterruption: boolean) => {
    const stream = { expectsInterruption, end: () => void stream.ends++, ends: 0 };
    mover.addStream(connection.socket, stream);
    return stream;
  };
  clock.advance(60_000);
  return { clock, member, mover, logged, connect, connection, watch };
}

for (const cause of ['Draining', 'LeaderUnreachable', 'StorageStalled', 'Corrupt'] as const) {
  test(`${cause}: the member is unready first, then sends GOAWAY, and ends streams once the client has seen it`, () => {
    const { clock, member, logged, connection, watch } = start();
    const stream = watch(true);
    member.cause = cause;
    clock.advance(1900);
    assert.equal(connection.phase, 'Open');
    clock.advance(500);
    assert.deepEqual([connection.phase, stream.ends], ['GoingAway', 0]);
    connection.phase = 'Closing';
    clock.advance(500);
    assert.equal(stream.ends, 1);
    assert.deepEqual(logged, [{ cause, connections: 1 }]);
  });
}

test('a connection that returns is served for three seconds, and stays if the cause has ended', () => {
  const { clock, member, mover, connect, connection } = start();
  member.cause = 'Removed';
  clock.advance(100);
  assert.equal(connection.phase, 'GoingAway');
  const second = connect();
  clock.advance(2900);
  assert.equal(second.phase, 'Open');
  clock.advance(100);
  assert.equal(second.phase, 'GoingAway');
  const third = connect();
  member.cause = null;
  clock.advance(60_000);
  assert.deepEqual([third.phase, mover.isMoving], ['Open', false]);
});

for (const cause of ['NoLeader', 'Parked'] as const) {
  test(`${cause}: clients move only while a quorum has recently been reported`, () => {
    const { clock, member, mover, connect, connection } = start();
    member.cause = cause;
    clock.advance(60_000);
    assert.deepEqual([connection.phase, mover.isMoving], ['Open', false]);
    mover.noteQuorumElsewhere();
    clock.advance(100);
    assert.deepEqual([connection.phase, mover.isMoving], ['GoingAway', true]);
    clock.advance(8000);
    const later = connect();
    clock.advance(60_000);
    assert.deepEqual([later.phase, mover.isMoving], ['Open', false]);
  });
}

test('a healthy member ignores the report of a quorum', () => {
  const { clock, mover, connection } = start();
  mover.noteQuorumElsewhere();
  clock.advance(5000);
  assert.deepEqual([connection.phase, mover.isMoving], ['Open', false]);
});

test('many streams end in batches', () => {
  const { clock, member, connection, watch } = start();
  const streams = Array.from({ length: 1000 }, () => watch(false));
  connection.phase = 'Closing';
  member.cause = 'Removed';
  clock.advance(100);
  assert.equal(streams.filter(({ ends }) => ends > 0).length, 100);
  clock.advance(10);
  assert.ok(streams.every(({ ends }) => ends === 1));
});

test('a closed connection is forgotten', () => {
  const { clock, connection } = start();
  connection.socket.emit('close');
  clock.advance(100);
  assert.deepEqual(clock.delaysMs, []);
});
