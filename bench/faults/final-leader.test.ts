import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareLeader } from './final-leader.ts';
import type { Status } from './hosts.ts';

const statusIn = (term: number, leader?: string): Status => ({
  raftTerm: String(term),
  header: { member_id: '2' },
  ...(leader !== undefined && { leader }),
});

test('the final leader is the one of the highest term in which a healthy member knows a leader', () => {
  assert.equal(compareLeader('1', [statusIn(2, '1'), null]), 'same');
  assert.equal(compareLeader('1', [statusIn(3), statusIn(2, '1')]), 'same');
  assert.equal(compareLeader('1', [statusIn(9, '1'), statusIn(10, '3')]), 'new');
  assert.equal(compareLeader('1', [statusIn(2, '0'), statusIn(2), null]), 'no');
});
