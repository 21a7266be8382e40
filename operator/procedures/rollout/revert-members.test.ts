import { test } from 'node:test';
import { revertMembers } from './revert-members.ts';
import { check, crashing, down, failed, holdingNew } from './testing/situation.ts';

const reverted = 'DeletePod db-2: the member returns to the proven pod template';
const pulling = { phase: 'Pending' } as const;

test('a failing member returns after its timeout, once the StatefulSet holds the proven template', () => {
  check(revertMembers, failed(60), [
    [{ instances: { 2: down(2, 'now', 29, crashing) } }, null],
    [{ instances: { 2: down(2, 'now', 30, crashing) } }, reverted],
    [{ instances: { 2: down(2, 'now', 30, crashing) }, set: holdingNew }, null],
    [{ instances: { 2: down(2, 'old', 30, crashing) } }, null],
    [{ instances: { 2: down(2, 'now', 3599, pulling) } }, null],
  ]);
});

test('with a second voter down, an error gets no time and a slow start gets 30 s, unless it opens its data', () => {
  const other = { 1: down(1, 'old', 1) };
  const opening = { report: { kind: 'Unreachable', error: 'opening', isOpening: true } } as const;
  check(revertMembers, { ...failed(60), observed: { configuration: null } }, [
    [{ instances: { ...other, 2: down(2, 'now', 1, crashing) } }, reverted],
    [{ instances: { ...other, 2: down(2, 'now', 29, pulling) } }, null],
    [{ instances: { ...other, 2: down(2, 'now', 30, pulling) } }, reverted],
    [{ instances: { ...other, 2: { ...down(2, 'now', 3599), ...opening } } }, null],
    [{ instances: { ...other, 2: { ...down(2, 'now', 3600), ...opening } } }, reverted],
  ]);
});
