import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeExpiry } from './certificate-expiry.ts';

const DAY_MS = 24 * 3_600_000;

function onDay(day: number, lifetimeDays: number): string | null {
  const dates = { validFromDate: new Date(0), validToDate: new Date(lifetimeDays * DAY_MS) };
  return describeExpiry('app.crt', dates, day * DAY_MS);
}

test('a certificate is reported before it is valid, in its last 30 days, and after it has expired', () => {
  assert.match(onDay(-1, 365)!, /app\.crt is not valid before 1970-01-01T00:00:00Z/);
  assert.equal(onDay(334, 365), null);
  assert.match(onDay(336, 365)!, /app\.crt expires on 1971-01-01T00:00:00Z/);
  assert.match(onDay(366, 365)!, /app\.crt expired on 1971-01-01T00:00:00Z/);
});

test('a short-lived certificate that is renewed on time is never reported', () => {
  assert.equal(onDay(0.8, 1), null);
  assert.equal(onDay(75, 90), null);
  assert.match(onDay(85, 90)!, /expires on/);
});
