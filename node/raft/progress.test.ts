import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Inflights } from './inflights.ts';
import { Progress } from './progress.ts';
import type { RaftOptions } from './types.ts';

const LIMITS = { maxInflightMessages: 3, maxInflightBytes: 100 } as RaftOptions;

function peerAt(next: number): Progress {
  return new Progress({ id: 2, isLearner: false, isRecentlyActive: true, next }, LIMITS);
}

test('the in-flight window is limited by count and bytes, but admits one large message', () => {
  const byMessages = new Inflights(2, 1000);
  byMessages.add(1, 1);
  assert.equal(byMessages.isFull, false);
  byMessages.add(2, 1);
  assert.equal(byMessages.isFull, true);
  const byBytes = new Inflights(100, 10);
  byBytes.add(1, 50);
  assert.equal(byBytes.isFull, true);
  byBytes.freeThrough(1);
  assert.equal(byBytes.isFull, false);
});

test('an acknowledgement frees all earlier in-flight messages', () => {
  const inflights = new Inflights(1000, 1_000_000);
  for (let index = 1; index <= 500; index++) inflights.add(index, 2);
  for (let index = 3; index <= 450; index += 3) inflights.freeThrough(index);
  assert.equal(inflights.count, 50);
  inflights.freeThrough(500);
  assert.equal(inflights.count, 0);
});

test('a rejection that does not match the current probe is ignored', () => {
  const peer = peerAt(8);
  peer.refuse(5, 4);
  assert.equal(peer.next, 8);
  peer.refuse(7, 3);
  assert.equal(peer.next, 4);
});

test('a rejection in Replicate resets progress to the match index, unless it is stale', () => {
  const peer = peerAt(2);
  peer.acknowledge(5);
  peer.becomeReplicate();
  peer.next = 20;
  peer.refuse(4, 3);
  assert.equal(peer.state, 'Replicate');
  peer.refuse(12, 0);
  assert.equal(peer.state, 'Probe');
  assert.equal(peer.next, 6);
});

test('next stays above match regardless of the hint', () => {
  const peer = peerAt(8);
  peer.acknowledge(4);
  peer.next = 8;
  peer.refuse(7, 0);
  assert.equal(peer.next, 5);
});
