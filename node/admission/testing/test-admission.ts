import { type Clock, systemClock } from '../../../platform/runtime/clock.ts';
import { Admission } from '../admission.ts';
import type { AdmissionLimits } from '../admission-limits.ts';
import type { Client } from '../client.ts';
import type { ApplyProgress } from '../scheduler.ts';

export function testAdmission(
  limits: Partial<AdmissionLimits> = {},
  clock: Clock = systemClock,
  progress?: ApplyProgress,
): Admission {
  const { budgetBytes = 64 << 20, maxOversizedBytes = 2 * budgetBytes, maxConnections = 100_000 } = limits;
  return new Admission({ budgetBytes, maxOversizedBytes, maxConnections }, clock, progress);
}

/** Registers a client that has no real socket. */
export function testClient({ clients }: Admission, remoteAddress = '127.0.0.1'): Client {
  return clients.of({ remoteAddress, remotePort: 50_000, destroyed: false, destroy() {}, once() {} });
}
