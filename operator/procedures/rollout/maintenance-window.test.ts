/** Tests maintenance windows across midnight, time zones and daylight saving changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RaftClusterSpec } from '../../api/types.ts';
import { type MaintenanceWindow, maintenanceWindow } from './maintenance-window.ts';

const MINUTE_MS = 60_000;
const DAY_MS = 1440 * MINUTE_MS;

type Window = NonNullable<RaftClusterSpec['maintenance']>['windows'][number];

function at(time: string, timeZone: string, ...windows: readonly Window[]): MaintenanceWindow {
  return maintenanceWindow({ maintenance: { windows: [...windows], timeZone } }, Date.parse(time));
}

/** Finds the window starts in a period by checking the local time of every minute. */
function startsOf(time: string, weekday: string | null, timeZone: string, fromMs: number, toMs: number): number[] {
  const local = new Intl.DateTimeFormat('en-GB', {
    timeZone,
    weekday: 'short',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
  });
  const starts: number[] = [];
  for (let ms = fromMs; ms < toMs; ms += 15 * MINUTE_MS) {
    const [day, clock] = local.format(ms).split(/,? /);
    if (clock === time && (weekday === null || day === weekday)) starts.push(ms);
  }
  return starts;
}

test('a window stays open for its full duration from each start, regardless of clock changes', () => {
  const changes = ['2026-03-29T01:00:00Z', '2026-10-25T01:00:00Z', '2026-11-01T06:00:00Z', '2026-12-31T12:00:00Z'];
  const windows = [
    { start: '0 22 * * 6', time: '22:00', weekday: 'Sat', durationMinutes: 480 },
    { start: '45 23 * * *', time: '23:45', weekday: null, durationMinutes: 30 },
    { start: '15 4 * * sun', time: '04:15', weekday: 'Sun', durationMinutes: 1500 },
  ];
  for (const timeZone of ['Europe/Berlin', 'America/New_York', 'Asia/Kathmandu', 'Australia/Lord_Howe']) {
    for (const { start, time, weekday, durationMinutes } of windows) {
      for (const changeMs of changes.map((change) => Date.parse(change))) {
        const starts = startsOf(time, weekday, timeZone, changeMs - 4 * DAY_MS, changeMs + 9 * DAY_MS);
        for (let nowMs = changeMs - DAY_MS; nowMs < changeMs + DAY_MS; nowMs += 45 * MINUTE_MS) {
          const isOpen = starts.some((ms) => ms <= nowMs && nowMs < ms + durationMinutes * MINUTE_MS);
          const expected = isOpen
            ? { kind: 'Open' }
            : { kind: 'OpensLater', atMs: Math.min(...starts.filter((ms) => ms > nowMs)) };
          const found = maintenanceWindow({ maintenance: { timeZone, windows: [{ start, durationMinutes }] } }, nowMs);
          assert.deepEqual(found, expected, `${start} ${timeZone} ${new Date(nowMs).toISOString()}`);
        }
      }
    }
  }
});

test('a start skipped by daylight saving time moves to the changeover, and a repeated one counts once', () => {
  const window = { start: '30 2 * * *', durationMinutes: 30 };
  const opensAt = (time: string): MaintenanceWindow => ({ kind: 'OpensLater', atMs: Date.parse(time) });
  assert.deepEqual(at('2026-03-29T00:59:00Z', 'Europe/Berlin', window), opensAt('2026-03-29T01:00:00Z'));
  assert.deepEqual(at('2026-03-29T01:29:00Z', 'Europe/Berlin', window), { kind: 'Open' });
  assert.deepEqual(at('2026-10-25T00:59:00Z', 'Europe/Berlin', window), { kind: 'Open' });
  assert.deepEqual(at('2026-10-25T01:45:00Z', 'Europe/Berlin', window), opensAt('2026-10-26T01:30:00Z'));
});

test('the earliest window applies, and one that never opens does not block the others', () => {
  const [never, nightly] = [
    { start: '0 0 31 2 *', durationMinutes: 60 },
    { start: '0 2 * * *', durationMinutes: 60 },
  ];
  const weekly = { start: '0 12 * * 5', durationMinutes: 60 };
  const friday = '2026-01-02T03:04:05Z';
  const opens = { kind: 'OpensLater', atMs: Date.parse('2026-01-02T12:00:00Z') };
  assert.deepEqual(at(friday, 'UTC', never, nightly, weekly), opens);
  const found = at(friday, 'UTC', never);
  assert.ok(found.kind === 'NeverOpens');
  assert.equal(found.problem, '0 0 31 2 * (UTC) never matches a date');
  assert.deepEqual(maintenanceWindow({}, Date.parse(friday)), { kind: 'Open' });
});
