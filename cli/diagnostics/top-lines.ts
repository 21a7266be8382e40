/** Formats one member's load as tables. Empty tables are omitted. */
import type { ApiLimitUsage, ApiLoad, ApiShownRange, ApiTop } from '../../client/api/load.ts';
import { type Cell, formatBytes, renderTable } from '../terminal/table.ts';

const LOAD_HEADERS = ['REQUESTS/S', 'ROWS/S', 'IN/S', 'OUT/S'];

export function topLines(name: string, top: ApiTop): string[] {
  const perSecond = (total: number): number => Math.ceil(total / top.seconds);
  const rates = (load: ApiLoad): Cell[] => [
    perSecond(load.requests),
    perSecond(load.rows_scanned),
    formatBytes(perSecond(load.request_bytes)),
    formatBytes(perSecond(load.response_bytes)),
  ];
  return [
    `${name}: ${top.connections} connection${top.connections === 1 ? '' : 's'}, ${formatBytes(top.memory_bytes)} of the ${formatBytes(top.memory_budget_bytes)} memory budget in use`,
    '',
    ...table(['LIMIT', 'USED', 'CAPACITY', 'REFUSALS', 'LAST REFUSED', 'REMEDY'], top.limits.flatMap(limitRow)),
    ...table(
      ['HOST', 'CONNECTIONS', 'MEMORY', ...LOAD_HEADERS],
      top.hosts.map((one) => [one.host, one.connections, formatBytes(one.memory_bytes), ...rates(one)]),
    ),
    ...table(
      ['CLIENT', 'USER', 'OPEN', 'MEMORY', ...LOAD_HEADERS],
      top.clients.map((one) => [one.client, one.user, one.open_requests, formatBytes(one.memory_bytes), ...rates(one)]),
    ),
    ...table(
      ['PREFIX', ...LOAD_HEADERS],
      top.prefixes.map((one) => [one.prefix, ...rates(one)]),
    ),
    ...table(
      ['RUNNING REQUEST', 'RANGE', 'CLIENT', 'USER', 'AGE', 'QUEUED', 'ROWS'],
      top.running_requests.map((one) => [
        one.method,
        rangeOf(one),
        one.client,
        one.user,
        `${one.duration_ms} ms`,
        `${one.queued_ms} ms`,
        one.rows_scanned,
      ]),
    ),
    ...table(
      ['LAGGING WATCH', 'CLIENT', 'USER', 'REVISIONS BEHIND'],
      top.lagging_watches.map((one) => [rangeOf(one), one.client, one.user, one.revisions_behind]),
    ),
  ];
}

/** Omits a limit that has refused nothing and is less than a tenth used. */
function limitRow({ name, unit, used, capacity, refusals, last_refused_client, remedy }: ApiLimitUsage): Cell[][] {
  if (refusals === 0 && (used ?? 0) < (capacity ?? 1) / 10) return [];
  const amount = (value: number | null): Cell => (value !== null && unit === 'bytes' ? formatBytes(value) : value);
  return [[name, amount(used), amount(capacity), refusals, last_refused_client, refusals === 0 ? null : remedy]];
}

function table(headers: readonly string[], rows: readonly (readonly Cell[])[]): string[] {
  return rows.length === 0 ? [] : [...renderTable(headers, rows).map((line) => `  ${line}`), ''];
}

function rangeOf({ key, range_end: end }: ApiShownRange): Cell {
  return end === null ? key : `[${key}, ${end})`;
}
