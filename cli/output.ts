/** Prints command output as text, or as JSON with `--json`. */

export function printLines(lines: readonly string[]): void {
  process.stdout.write(lines.map((line) => `${line}\n`).join(''));
}

export function printJson(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}

/** Prints the result of a command. */
export function printOutcome({ json }: { readonly json?: true }, value: object, line: string): void {
  if (json) printJson(value);
  else printLines([line]);
}

/** Prints a value byte for byte. On a terminal, it adds a missing final newline. */
export function printValue(value: Uint8Array): void {
  process.stdout.write(value);
  if (process.stdout.isTTY && value.at(-1) !== 0x0a) process.stdout.write('\n');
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

  done(text: string): void {
    if (this.#isLive) this.#write(`${text}\n`);
    else process.stderr.write(`${text}\n`);
  }

  #write(text: string): void {
    process.stderr.write(`\r${text.padEnd(this.#width)}`);
    this.#width = text.length;
  }
}
