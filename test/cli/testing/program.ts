/** Runs `quorate` and other programs as child processes that end with the test. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { CLI } from '../../../tools/test-runner/programs-under-test.ts';

export type Finished = { readonly code: number | null; readonly stdout: string; readonly stderr: string };

export class Program implements AsyncDisposable {
  readonly child: ChildProcess;
  readonly ended: Promise<Finished>;
  #stdout = '';
  #stderr = '';
  #waiting: { readonly text: string | RegExp; readonly resolve: () => void }[] = [];

  constructor(
    file: string,
    args: readonly string[],
    options: { env?: Readonly<Record<string, string>>; input?: string | Buffer; node?: string; cwd?: string } = {},
  ) {
    this.child = spawn(options.node ?? process.execPath, [file, ...args], {
      env: { ...process.env, ...options.env },
      cwd: options.cwd,
      stdio: 'pipe',
    });
    this.child.stdin!.end(options.input ?? '');
    this.child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.#stdout += text;
      this.#wake();
    });
    this.child.stderr!.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr += text;
    });
    this.ended = once(this.child, 'close').then(([code]) => ({ code, stdout: this.#stdout, stderr: this.#stderr }));
  }

  get stdout(): string {
    return this.#stdout;
  }

  get stderr(): string {
    return this.#stderr;
  }

  /** Resolves when standard output contains `text`. Rejects if the program exits first. */
  async printed(text: string | RegExp): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ text, resolve });
    this.#wake();
    const outcome = await Promise.race([promise, this.ended]);
    if (outcome !== undefined) {
      throw new Error(
        `the program ended with code ${outcome.code} before it printed ${text}:\n${outcome.stdout}\n${outcome.stderr}`,
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGTERM');
    const timer = setTimeout(() => this.child.kill('SIGKILL'), 20_000);
    await this.ended;
    clearTimeout(timer);
  }

  #wake(): void {
    this.#waiting = this.#waiting.filter(({ text, resolve }) => {
      const isPrinted = typeof text === 'string' ? this.#stdout.includes(text) : text.test(this.#stdout);
      if (isPrinted) resolve();
      return !isPrinted;
    });
  }
}

export function start(
  args: readonly string[],
  options: { env?: Readonly<Record<string, string>>; input?: string | Buffer; cwd?: string } = {},
): Program {
  return new Program(CLI, args, options);
}

export function run(
  args: readonly string[],
  options: { env?: Readonly<Record<string, string>>; input?: string | Buffer; cwd?: string } = {},
): Promise<Finished> {
  return start(args, options).ended;
}
