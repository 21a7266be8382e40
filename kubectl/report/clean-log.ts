/**
 * Cleans log lines for a report. A line of Quorate never holds a key or a value, except perhaps in the words of an
 * error that nobody has foreseen: so quoted text is taken out of members' messages. Of lines that are not Quorate's,
 * only the place in the code stays. Pure.
 */
import { parseLogLine } from '../logs/log-line.ts';
import { scrubbed } from './allowed-fields.ts';
import { type Scrub, withoutQuotes } from './scrub.ts';

export type LogSource = 'Member' | 'Operator';

/** @param line a line as the API server hands it out: `TIME TEXT` */
export function cleanLogLine(line: string, source: LogSource, scrub: Scrub): string {
  const { time, text, entry } = parseLogLine('', line);
  if (entry === null) return `${time} ${foreignText(text)}`;
  const clean: Scrub = source === 'Member' ? (words) => withoutQuotes(scrub(words)) : scrub;
  const { level, event, fields } = entry;
  return `${time} ${JSON.stringify({ level, event, ...(scrubbed(fields, clean) as object) })}`;
}

function foreignText(text: string): string {
  if (/^\s+at [\w.<>[\]# ]+\(?(?:file:\/\/|node:|\/)[\w./@:+-]+\)?$/.test(text)) return text;
  const error = /^(?:Uncaught )?(\w*Error)\b/.exec(text)?.[1];
  return error === undefined
    ? `(${text.length} characters of unstructured output omitted)`
    : `${error} (message omitted)`;
}
