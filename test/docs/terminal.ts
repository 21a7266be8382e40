/** A shell at a terminal, as a person has one: with jobs, Ctrl-C, and programs that ask. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { until } from '../harness/until.ts';

const PROMPT = '<your turn>';
/** A line may start thirty programs one after the other, on a busy machine. */
const PATIENCE_MS = 240_000;

export class Terminal implements AsyncDisposable {
  readonly #child: ChildProcess;
  #output = '';

  static async open(cwd: string, env: Readonly<Record<string, string>>): Promise<Terminal> {
    const terminal = new Terminal(cwd, env);
    await terminal.#shows(PROMPT, 0);
    // Otherwise what is typed would be found in what is printed.
    await terminal.type('stty -echo');
    return terminal;
  }

  private constructor(cwd: string, env: Readonly<Record<string, string>>) {
    const shell = `env 'PS1=${PROMPT}' TERM=dumb bash --noprofile --norc --noediting`;
    this.#child = spawn('script', ['--quiet', '--flush', '--command', shell, '/dev/null'], {
      cwd,
      env: { ...process.env, ...env },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    this.#child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.#output += text.replaceAll('\r', '');
    });
  }

  /** Types a line, waits until the shell asks for the next one, and returns what was printed meanwhile. */
  async type(line: string): Promise<string> {
    const begin = this.#output.length;
    this.#child.stdin!.write(`${line}\n`);
    await this.#shows(PROMPT, begin);
    return this.#output.slice(begin);
  }

  /** Types a line whose program goes on, waits until it has printed this, and types the answer. */
  async answer(line: string, question: string, answer: string): Promise<string> {
    const begin = this.#output.length;
    this.#child.stdin!.write(`${line}\n`);
    await this.#shows(question, begin);
    this.#child.stdin!.write(answer);
    await this.#shows(PROMPT, begin);
    return this.#output.slice(begin);
  }

  /** Waits for what a program in the background prints, or has printed. */
  async prints(text: string): Promise<void> {
    await this.#shows(text, 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const ended = once(this.#child, 'close');
    // Jobs are told, as when a window is closed.
    this.#child.stdin!.write('\x03\ntrap "" TERM; kill $(jobs -p); wait; exit\n');
    await ended;
  }

  async #shows(text: string, from: number): Promise<void> {
    const isShown = async (): Promise<true | null> => (this.#output.includes(text, from) ? true : null);
    await until(text, isShown, { timeoutMs: PATIENCE_MS }).catch((error: Error) => {
      throw new Error(`${error.message}; the terminal shows\n${this.#output.slice(from)}`);
    });
  }
}
