/**
 * Sanitizes log lines for `kubectl quorate report`. The keys of slow requests are omitted. The message of an
 * unexpected error may quote a key or value. Quoted text is therefore removed from members' messages. Of the lines that
 * are not JSON, only stack frames and error names are kept. Pure.
 */
import { parseLogLine } from '../logs/log-line.ts';
import { scrubbed } from './allowed-fields.ts';
import { type Scrub, withoutQuotes } from './scrub.ts';

export type LogSource = 'Member' | 'Operator';

/** @param line a line as the API server returns it: `TIME TEXT` */
export function cleanLogLine(line: string, source: LogSource, scrub: Scrub): string {
  const { time, text, entry } = parseLogLine('', line);
  if (entry === null) return `${time} ${foreignText(text)}`;
  const clean: Scrub = source === 'Member' ? (content) => withoutQuotes(scrub(content)) : scrub;
  const { level, event } = entry;
  const { key: _key, range_end: _rangeEnd, ...withoutKeys } = entry.fields;
  const fields = source === 'Member' ? withoutKeys : entry.fields;
  return `${time} ${JSON.stringify({ level, event, ...(scrubbed(fields, clean) as object) })}`;
}

function foreignText(text: string): string {
  if (/^\s+at [\w.<>[\]# ]+\(?(?:file:\/\/|node:|\/)[\w./@:+-]+\)?$/.test(text)) return text;
  const error = /^(?:Uncaught )?(\w*Error)\b/.exec(text)?.[1];
  return error === undefined
    ? `(${text.length} characters of unstructured output omitted)`
    : `${error} (message omitted)`;
}
