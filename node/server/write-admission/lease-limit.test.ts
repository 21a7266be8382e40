import assert from 'node:assert/strict';
import { test } from 'node:test';
import { markedLeaseId } from '../../../client/api/marked-leases.ts';
import { admissionLimits } from '../../admission/admission-limits.ts';
import { testAdmission, testClient } from '../../admission/testing/test-admission.ts';
import { LeaseLimit, maxLeases } from './lease-limit.ts';

const MIB = 1 << 20;
const BUDGET_BYTES = 32 * MIB;
const LIMIT = maxLeases(BUDGET_BYTES);
const [MARKED, UNMARKED] = [markedLeaseId(Buffer.from('sessions/42'), 60, ''), 7n];
const REFUSAL = { message: new RegExp(`^the cluster has reached the limit of ${LIMIT} leases: .* --memory-limit$`) };

const admission = testAdmission();
const usage = (leaseCount: number) => ({ leaseCount, memberCount: 3, budgetBytes: BUDGET_BYTES });

test('at the limit, a new connection gets a lease for a lock, but none for an expiring key', () => {
  const limit = new LeaseLimit();
  limit.admitGrant(MARKED, testClient(admission), usage(LIMIT - 1))();
  assert.throws(() => limit.admitGrant(MARKED, testClient(admission), usage(LIMIT)), REFUSAL);
  limit.admitGrant(UNMARKED, testClient(admission), usage(LIMIT))();
});

test("expiring keys do not use up their connection's share of the reserve", () => {
  const [limit, client] = [new LeaseLimit(), testClient(admission)];
  for (let n = 0; n < 1000; n++) limit.admitGrant(MARKED, client, usage(LIMIT - 1))();
  limit.admitGrant(UNMARKED, client, usage(LIMIT))();
});

test("a burst of expiring keys gets only this member's share of the remaining leases", () => {
  const limit = new LeaseLimit();
  const grant = () => limit.admitGrant(MARKED, testClient(admission), usage(LIMIT - 30));
  const releases = Array.from({ length: 10 }, grant);
  assert.throws(grant, REFUSAL);
  releases[0]!();
  grant();
});

test("a leader's leases, with the reserve, fit the heap beside a spent memory budget", () => {
  for (const memoryMiB of [128, 208, 256, 512, 1024, 8192]) {
    const resources = { memoryBytes: memoryMiB * MIB, heapBytes: (memoryMiB / 2) * MIB, openFiles: 4096 };
    const { budgetBytes } = admissionLimits(resources, false);
    const usedBytes = 35 * MIB + budgetBytes + maxLeases(budgetBytes) * (9 / 8) * 520;
    assert.ok(usedBytes < 0.9 * resources.heapBytes, `${memoryMiB} MiB`);
  }
});
