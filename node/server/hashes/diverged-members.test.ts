import assert from 'node:assert/strict';
import { test } from 'node:test';
import { divergedMembers } from './diverged-members.ts';

const cases: readonly (readonly [what: string, hashes: Record<number, string>, voters: number[], differ: number[]])[] =
  [
    ['all agree', { 1: 'a', 2: 'a', 3: 'a' }, [1, 2, 3], []],
    ['one differs from a quorum', { 1: 'a', 2: 'b', 3: 'a' }, [1, 2, 3], [2]],
    ['the leader itself differs', { 1: 'b', 2: 'a', 3: 'a' }, [1, 2, 3], [1]],
    ['a learner differs', { 1: 'a', 2: 'a', 3: 'a', 4: 'b' }, [1, 2, 3], [4]],
    ['learners do not form a quorum', { 1: 'a', 2: 'b', 4: 'b', 5: 'b' }, [1, 2], [0]],
    ['two of five differ, with different hashes', { 1: 'a', 2: 'a', 3: 'a', 4: 'b', 5: 'c' }, [1, 2, 3, 4, 5], [4, 5]],
    ['no two are equal', { 1: 'a', 2: 'b', 3: 'c' }, [1, 2, 3], [0]],
    ['two voters disagree', { 1: 'a', 2: 'b' }, [1, 2], [0]],
    ['half of four is no quorum', { 1: 'a', 2: 'a', 3: 'b', 4: 'b' }, [1, 2, 3, 4], [0]],
    ['a missing hash still counts toward the quorum size', { 1: 'a', 2: 'b' }, [1, 2, 3], [0]],
    ['a majority of the responses is not a quorum', { 1: 'a', 2: 'a', 3: 'b' }, [1, 2, 3, 4], [0]],
    ['no member has responded', {}, [1, 2, 3], []],
  ];

for (const [what, hashes, voters, differ] of cases) {
  test(`diverged members: ${what}`, () => {
    const byMember = new Map(Object.entries(hashes).map(([id, hash]) => [Number(id), hash]));
    assert.deepEqual(divergedMembers(byMember, voters), differ);
  });
}
