/**
 * Parses member and operator log lines in the form `TIME JSON`, as the API server returns them. Lines that are not
 * JSON, such as a stack trace, are kept unchanged. Pure.
 */

export type LogLine = {
  /** The API server's timestamp, in RFC 3339 with nanoseconds. It orders the lines of different pods. */
  readonly time: string;
  readonly pod: string;
  /** The line without the leading timestamp. */
  readonly text: string;
  /** The fields of a line that Quorate wrote, or null for any other line. */
  readonly entry: LogEntry | null;
};

export type LogEntry = {
  readonly level: string;
  readonly event: string;
  readonly fields: Readonly<Record<string, unknown>>;
};

export function parseLogLine(pod: string, line: string): LogLine {
  const separator = line.indexOf(' ');
  const time = separator === -1 ? line : line.slice(0, separator);
  const text = separator === -1 ? '' : line.slice(separator + 1);
  return { time, pod, text, entry: parseEntry(text) };
}

function parseEntry(text: string): LogEntry | null {
  if (!text.startsWith('{')) return null;
  try {
    const { level, event, time: _time, ...fields } = JSON.parse(text) as Record<string, unknown>;
    return typeof level === 'string' && typeof event === 'string' ? { level, event, fields } : null;
  } catch {
    return null;
  }
}

/**
 * Compares two timestamps. Trailing zeros of the fractional seconds are omitted, so a plain string comparison would be
 * wrong.
 */
export function compareTimes(a: string, b: string): number {
  const [wholeA, fractionA] = partsOf(a);
  const [wholeB, fractionB] = partsOf(b);
  return wholeA === wholeB ? compare(fractionA, fractionB) : compare(wholeA, wholeB);
}

function partsOf(time: string): readonly [string, string] {
  return [time.slice(0, 19), /\.(\d+)/.exec(time)?.[1] ?? ''];
}

function compare(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

/**
 * Whether a line concerns the given cluster. The operator's log covers many clusters, and a line without a cluster name
 * concerns all of them.
 */
export function concerns(line: LogLine, cluster: string): boolean {
  const about = line.entry?.fields['cluster'];
  return about === undefined || about === cluster;
}

/**
 * Formats a line for display: `2026-01-02 03:04:05.678  db-0  INFO  role_changed  role=Leader term=3`.
 * @param podWidth the length of the longest pod name
 */
export function formatLogLine({ time, pod, text, entry }: LogLine, podWidth: number): string {
  const when = `${time.slice(0, 10)} ${time.slice(11, 19)}.${(/\.(\d+)/.exec(time)?.[1] ?? '').padEnd(3, '0').slice(0, 3)}`;
  const start = `${when}  ${pod.padEnd(podWidth)}  `;
  if (entry === null) return `${start}${text}`;
  const { level, event, fields } = entry;
  // Omit `member`, which repeats the pod name, and `pass`, the ID of the operator's reconciliation.
  const { member: _member, pass: _pass, ...others } = fields;
  const details = Object.entries(others).map(([name, value]) => `${name}=${valueText(value)}`);
  return [`${start}${level.toUpperCase().padEnd(5)}`, event, ...details].join(' ').trimEnd();
}

function valueText(value: unknown): string {
  if (typeof value !== 'string') return JSON.stringify(value) ?? 'null';
  return /^[^\s"=]+$/.test(value) ? value : JSON.stringify(value);
}
