/** Prints command output as text, or as JSON with `--json`. */

import { isUtf8 } from 'node:buffer';
import type { Bytes } from '../../client/bytes.ts';
import { writeLines, writeStandardError } from '../../platform/process/journal.ts';
import type { LogLevel } from '../../platform/runtime/log.ts';
import { escapeHidden, printable } from './printable.ts';

/** Each element stays one line, whatever text it quotes. Use `printable` for fields that must also be distinct. */
export function printLines(lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${escapeHidden(line, process.stdout.isTTY, '\t')}\n`).join(''));
}

export function printJson(value: unknown): void {
  printLines([JSON.stringify(value)]);
}

/** Prints a message of a long-running command. In the journal, the level is its priority. */
export function printMessage({ json }: { readonly json?: true }, message: string, level: LogLevel = 'info'): void {
  const line = json ? JSON.stringify({ message }) : message;
  writeLines(process.stdout, level, `${escapeHidden(line, process.stdout.isTTY, '\t')}\n`);
}

export function printWarning(text: string): void {
  writeStandardError('warn', `warning: ${escapeHidden(text, process.stderr.isTTY)}\n`);
}

/** Prints the result of a command. @param line a sentence, or the fields of a tab-separated line */
export function printOutcome({ json }: { readonly json?: true }, value: object, line: string | readonly Bytes[]): void {
  if (json) printJson(value);
  else
    printLines([typeof line === 'string' ? escapeHidden(line, false) : line.map((one) => printable(one)).join('\t')]);
}

/** Prints a value byte for byte. On a terminal, it quotes a value that hides something, and ends the last line. */
export function printValue(value: Uint8Array): void {
  if (!process.stdout.isTTY) return void process.stdout.write(value);
  const text = isUtf8(value) ? Buffer.from(value).toString() : null;
  const isPlain = text !== null && escapeHidden(text, true, '\t\n') === text && !/^".*\\.*"$/.test(text);
  process.stdout.write(isPlain ? text.replace(/\n?$/, '\n') : `${printable(value)}\n`);
}

/** Shows progress on standard error: an updating line on a terminal, and otherwise only the final line. */
export class Progress {
  readonly #isLive: boolean = process.stderr.isTTY;
  #lastMs = 0;
  #width = 0;

  show(text: string): void {
    const nowMs = performance.now();
    if (!this.#isLive || nowMs - this.#lastMs < 100) return;
    this.#lastMs = nowMs;
    this.#write(text);
  }

  done(text: string, level: LogLevel = 'info'): void {
    this.clear();
    writeStandardError(level, `${escapeHidden(text, this.#isLive)}\n`);
  }

  /** Removes the updating line, so that other output can follow. */
  clear(): void {
    if (this.#width > 0) process.stderr.write(`\r${' '.repeat(this.#width)}\r`);
    this.#width = 0;
  }

  #write(text: string): void {
    process.stderr.write(`\r${text.padEnd(this.#width)}`);
    this.#width = text.length;
  }
}
