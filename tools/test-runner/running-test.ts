/** Identifies the test that a process is running, from the note that `note-running-test.cjs` keeps. */
import { mkdtempDisposableSync, readFileSync, statSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';

/** The names of the last test or suite that started, and of its top-level ancestor. Both are null before and after the tests. */
export type RunningTest = { readonly outermost: string | null; readonly innermost: string | null };

export class RunningTestNote implements Disposable {
  readonly #directory = mkdtempDisposableSync(path.join(os.tmpdir(), 'quorate-note-'));
  readonly #file = path.join(this.#directory.path, 'running-test.json');

  readonly execArgv: readonly string[] = [`--require=${path.join(import.meta.dirname, 'note-running-test.cjs')}`];
  readonly variables: NodeJS.ProcessEnv = { TEST_NOTE_FILE: this.#file };

  /** The time since the last test started. */
  readonly idleMs = (): number => Date.now() - statSync(this.#file).mtimeMs;

  /** Node's test runner sends only SIGTERM, which a member that runs inside a test would handle. */
  killProcess(): RunningTest {
    const { pid, ...running } = JSON.parse(readFileSync(this.#file, 'utf8')) as RunningTest & { pid: number };
    try {
      process.kill(pid, 'SIGKILL');
    } catch {
      // The process has exited, and one of its children keeps its output open.
    }
    return running;
  }

  [Symbol.dispose](): void {
    this.#directory.remove();
  }
}
