/** A copy of the tree, in which test files run with and without a mutant. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import type { Profiler } from 'node:inspector';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Mutant, mutated } from './mutants.ts';

export type Verdict =
  | { readonly kind: 'Killed' | 'TimedOut'; readonly test: string }
  /** `tests` are those that executed the mutated code. */
  | { readonly kind: 'Survived'; readonly tests: readonly string[] };

type Outcome = 'Passed' | 'Failed' | 'TimedOut';
type Baseline = { readonly ms: number; readonly scripts: readonly Profiler.ScriptCoverage[] };

const EXIT_ON_FAILURE = import.meta.resolve('./exit-on-failure.ts');
const NOT_COPIED = ['.git', 'node_modules'];
const BASELINE_TIMEOUT_MS = 15 * 60_000;
/** A test hangs if it takes this many times as long as without the mutant, plus the slack for a busy machine. */
const TIMEOUT_FACTOR = 3;
const TIMEOUT_SLACK_MS = 10_000;
/** Neither an endless loop nor the diff of a failed assertion, which is outside V8's heap, may take the machine down. */
const WITH_MEMORY_LIMIT = `ulimit -d ${2 << 20}; exec "$0" "$@"`;

export class Sandbox implements Disposable {
  readonly #directory = realpathSync(mkdtempSync(path.join(tmpdir(), 'quorate-mutate-')));
  readonly #root = path.join(this.#directory, 'tree');
  /** Holds the temporary files of one test run, which a killed test cannot remove. */
  readonly #scratch = path.join(this.#directory, 'tmp');
  readonly #cached: NodeJS.ProcessEnv = { NODE_COMPILE_CACHE: path.join(this.#directory, 'compiled') };
  readonly #mutatedUrls: ReadonlySet<string>;
  readonly #baselines = new Map<string, Baseline>();
  #killTest = (): void => {};

  constructor(tree: string, mutants: readonly Mutant[]) {
    cpSync(tree, this.#root, { recursive: true, filter: (from) => !NOT_COPIED.includes(path.basename(from)) });
    symlinkSync(path.resolve(tree, 'node_modules'), path.join(this.#root, 'node_modules'));
    this.#mutatedUrls = new Set(mutants.map(({ file }) => this.#urlOf(file)));
  }

  /**
   * Runs those of the tests that execute the mutated code, until one fails.
   *
   * @throws {Error} if a test fails without the mutant
   */
  async check(mutant: Mutant, candidates: readonly string[]): Promise<Verdict> {
    const tests: string[] = [];
    for (const test of candidates) {
      const { ms, scripts } = this.#baselines.get(test) ?? (await this.#runBaseline(test));
      if (!scripts.some((script) => script.url === this.#urlOf(mutant.file) && executes(script, mutant))) continue;
      let outcome = await this.#runMutant(test, mutant, ms);
      if (outcome === 'TimedOut') {
        // The machine may have become busier since the baseline ran.
        const currentMs = await this.#timeWithoutMutant(test, this.#cached);
        if (currentMs > ms) outcome = await this.#runMutant(test, mutant, currentMs);
      }
      if (outcome !== 'Passed') return { kind: outcome === 'Failed' ? 'Killed' : outcome, test };
      tests.push(test);
    }
    return { kind: 'Survived', tests };
  }

  [Symbol.dispose](): void {
    this.#killTest();
    rmSync(this.#directory, { recursive: true, force: true, maxRetries: 3 });
  }

  async #runBaseline(test: string): Promise<Baseline> {
    const coverage = path.join(this.#scratch, 'coverage');
    // V8 has no block coverage for code from the compile cache.
    const ms = await this.#timeWithoutMutant(test, { NODE_V8_COVERAGE: coverage, NODE_COMPILE_CACHE: undefined });
    const scripts = globSync(path.join(coverage, '*.json'))
      .flatMap((report): Profiler.ScriptCoverage[] => JSON.parse(readFileSync(report, 'utf8')).result)
      .filter(({ url }) => this.#mutatedUrls.has(url));
    this.#baselines.set(test, { ms, scripts });
    return { ms, scripts };
  }

  async #timeWithoutMutant(test: string, env: NodeJS.ProcessEnv): Promise<number> {
    const beganMs = performance.now();
    const outcome = await this.#run(test, BASELINE_TIMEOUT_MS, env);
    if (outcome !== 'Passed') throw new Error(`${test} fails without a mutant: run "npm test -- ${test}" and fix it`);
    return performance.now() - beganMs;
  }

  /** @param usualMs how long the test takes without the mutant */
  async #runMutant(test: string, mutant: Mutant, usualMs: number): Promise<Outcome> {
    const file = path.join(this.#root, mutant.file);
    const source = readFileSync(file, 'utf8');
    writeFileSync(file, mutated(source, mutant));
    const outcome = await this.#run(test, TIMEOUT_FACTOR * usualMs + TIMEOUT_SLACK_MS, this.#cached);
    writeFileSync(file, source);
    return outcome;
  }

  async #run(test: string, timeoutMs: number, env: NodeJS.ProcessEnv): Promise<Outcome> {
    rmSync(this.#scratch, { recursive: true, force: true, maxRetries: 3 });
    mkdirSync(this.#scratch);
    const child = spawn('sh', ['-c', WITH_MEMORY_LIMIT, process.execPath, `--import=${EXIT_ON_FAILURE}`, test], {
      cwd: this.#root,
      env: { ...process.env, NODE_TEST_CONTEXT: undefined, TMPDIR: this.#scratch, ...env },
      stdio: 'ignore',
      // In its own process group, the test can be killed together with the processes that it started.
      detached: true,
    });
    this.#killTest = () => killGroup(child.pid!);
    try {
      const [code] = await once(child, 'exit', { signal: AbortSignal.timeout(Math.ceil(timeoutMs)) });
      return code === 0 ? 'Passed' : 'Failed';
    } catch (error) {
      if ((error as Error).name !== 'AbortError') throw error;
      return 'TimedOut';
    } finally {
      this.#killTest();
      this.#killTest = () => {};
    }
  }

  #urlOf(file: string): string {
    return pathToFileURL(path.join(this.#root, file)).href;
  }
}

/** V8 nests its ranges, and the innermost one has the count. Type stripping keeps all offsets. */
function executes({ functions }: Profiler.ScriptCoverage, { start, end }: Mutant): boolean {
  const [innermost] = functions
    .flatMap(({ ranges }) => ranges)
    .filter(({ startOffset, endOffset }) => startOffset <= start && end <= endOffset)
    .sort((a, b) => a.endOffset - a.startOffset - (b.endOffset - b.startOffset));
  return innermost?.count !== 0;
}

function killGroup(pid: number): void {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // All processes of the group have exited.
  }
}
