/** Runs a job's test files in a new process, collects their output, and counts the results. */
import path from 'node:path';
import { run, type TestsStream } from 'node:test';
import { spec } from 'node:test/reporters';
import { pathToFileURL } from 'node:url';
import { inspect } from 'node:util';
import { cpuSecondsOfChildren } from './cpu-time.ts';
import type { Duration } from './durations.ts';
import type { Job } from './jobs.ts';
import { type RunningTest, RunningTestNote } from './running-test.ts';
import { LONG_TIMEOUT_MS, SHORT_TIMEOUT_MS, stopWhenStuck } from './stuck-file.ts';
import type { Workspace } from './workspace.ts';

export type FileResult = Totals & Duration & { readonly file: string };

export type Totals = {
  passed: number;
  readonly failed: { readonly name: string; readonly file: string; readonly errorText: string }[];
  readonly skipped: { readonly name: string; readonly file: string; readonly reason: string }[];
};

/** The limits on a failed test's printed error: enough for a seed and the expected and actual values. */
const MAX_ERROR_LINES = 40;
const MAX_ERROR_CHARACTERS = 4_000;
const TEST_TIMEOUT_MS = 15 * 60_000;
const SHARED_PROCESS = path.join(import.meta.dirname, 'shared-process.ts');

type Setup = { globalSetup(): Promise<void>; globalTeardown(): Promise<void> };

type Event = {
  readonly name: string;
  readonly file?: string;
  readonly skip?: string | boolean;
  readonly todo?: string | boolean;
  readonly details: {
    readonly type?: string;
    readonly error?: {
      readonly failureType?: string;
      readonly cause?: unknown;
      /** How the file's process exited. */
      readonly exitCode?: number | null;
      readonly signal?: string | null;
    };
  };
};

export type JobOutcome = { readonly result: FileResult; readonly output: string };

export async function runJob(job: Job, workspace: Workspace): Promise<JobOutcome> {
  const totals: Totals = { passed: 0, failed: [], skipped: [] };
  const beganMs = performance.now();
  // Take a baseline, so that the CPU time of the preparation does not count toward the first file.
  countedCpuSeconds ??= cpuSecondsOfChildren();
  let output = '';
  for (let { files } = job; files.length > 0;) {
    const outcome = await runProcess({ ...job, files }, workspace, totals);
    output += outcome.output;
    files = outcome.unstartedFiles;
  }
  const seconds = (performance.now() - beganMs) / 1000;
  return { result: { file: job.path, seconds, cpuSeconds: countCpuSeconds(), ...totals }, output };
}

/** Adds the results to `totals`. If a file hangs, the files after it are left for another process. */
async function runProcess(
  { path: jobPath, files, needs, suite }: Job,
  { root, variables }: Workspace,
  totals: Totals,
): Promise<{ readonly output: string; readonly unstartedFiles: readonly string[] }> {
  // The other suites have a timeout inside the process, so that their hooks still remove clusters and mounts.
  using note = suite === 'core' ? new RunningTestNote() : null;
  const timeoutMs = note === null ? LONG_TIMEOUT_MS : SHORT_TIMEOUT_MS;
  // A file without prerequisites downloads nothing, so its processes need not parse the machine's CA certificates.
  const trust = needs.length > 0 ? {} : { NODE_USE_SYSTEM_CA: '0', NODE_EXTRA_CA_CERTS: undefined };
  const stuck = new AbortController();
  const isShared = files.length > 1;
  const entry = isShared ? path.relative(root, SHARED_PROCESS) : files[0]!;
  const stream = run({
    cwd: root,
    files: [entry],
    argv: isShared ? files : [],
    execArgv: note?.execArgv ?? [],
    env: { ...process.env, ...trust, ...variables, ...note?.variables },
    timeout: TEST_TIMEOUT_MS,
    signal: stuck.signal,
  });
  let unstartedFiles: readonly string[] = [];
  const stop = (): void => {
    const running = note?.killProcess();
    const file = isShared ? files.find((name) => name === running?.outermost) : files[0];
    totals.failed.push(describeHang(file ?? jobPath, running));
    if (file !== undefined) unstartedFiles = files.slice(files.indexOf(file) + 1);
    stuck.abort();
  };
  using _watchdog = stopWhenStuck(stream, entry, timeoutMs, stop, note?.idleMs);
  const lastOutput = new LastOutput(root);
  stream.on('test:stdout', (event) => lastOutput.add(event));
  stream.on('test:stderr', (event) => lastOutput.add(event));
  stream.on('test:pass', (event) => countPassed(event as Event, root, totals));
  stream.on('test:fail', (event) => {
    if (!stuck.signal.aborted) countFailed(event as Event, root, totals, lastOutput);
  });
  if (isShared) failEmptySuites(stream, totals);
  let hasFinished = false;
  stream.on('test:summary', (summary) => {
    hasFinished ||= summary.file !== undefined;
  });
  let output = '';
  for await (const text of stream.compose(withoutSummaries).compose(new spec())) output += text as string;
  // Node's test runner accepts any exit with code 0, even if tests remain.
  if (!hasFinished && totals.failed.length === 0) {
    totals.failed.push({
      name: 'process exited before its last test; last output:',
      file: jobPath,
      errorText: lastOutput.of(entry),
    });
  }
  return { output, unstartedFiles };
}

function describeHang(file: string, running: RunningTest | undefined): Totals['failed'][number] {
  const test = running?.innermost ?? file;
  if (test === file) return { file, name: 'the process hung or did not exit, and was stopped', errorText: '' };
  const errorText = 'The process hung in this test or in a later hook, and was killed.';
  return { file, name: test, errorText };
}

export function hasPassed({ passed, failed, skipped }: Totals): boolean {
  // On Linux every test must run. Other systems may skip the tests that need Linux.
  return passed + skipped.length > 0 && failed.length === 0 && (skipped.length === 0 || process.platform !== 'linux');
}

let countedCpuSeconds: number | null = null;

/** The CPU time of the child processes that exited since the last call. This is the time of the file that just ran. */
function countCpuSeconds(): number {
  const seconds = cpuSecondsOfChildren();
  const sinceLastCall = seconds - (countedCpuSeconds ?? 0);
  countedCpuSeconds = seconds;
  return sinceLastCall;
}

type TestEvent = { readonly type: string; readonly data: { readonly file?: string } };

/** Drops the Node test runner's per-file summary. One line at the end of the run reports the totals. */
async function* withoutSummaries(events: AsyncIterable<TestEvent>): AsyncGenerator<TestEvent> {
  for await (const event of events) {
    if (event.type !== 'test:diagnostic' || event.data.file !== undefined) yield event;
  }
}

/**
 * Runs a module's `globalSetup`, then the tests, then its `globalTeardown`. If either hook throws, it counts as a
 * failed test, and the other results are still reported.
 */
export async function withSetup(file: string, root: string, totals: Totals, tests: () => Promise<void>): Promise<void> {
  const { globalSetup, globalTeardown } = (await import(pathToFileURL(path.resolve(root, file)).href)) as Setup;
  if (await succeeds('globalSetup', globalSetup, file, totals)) await tests();
  await succeeds('globalTeardown', globalTeardown, file, totals);
}

async function succeeds(name: string, step: () => Promise<void>, file: string, totals: Totals): Promise<boolean> {
  try {
    await step();
    return true;
  } catch (error) {
    console.error(error);
    totals.failed.push({ name, file, errorText: formatError(error) });
    return false;
  }
}

/** In a shared process, each top-level suite is a file. */
function failEmptySuites(stream: TestsStream, totals: Totals): void {
  let testCount = 0;
  stream.on('test:start', ({ nesting }) => {
    testCount = nesting === 0 ? 0 : testCount + 1;
  });
  stream.on('test:pass', ({ name, nesting }) => {
    if (nesting === 0 && testCount === 0) totals.failed.push({ name: 'contains no tests', file: name, errorText: '' });
  });
}

function countPassed(event: Event, root: string, totals: Totals): void {
  // The runner reports a file under its own name only if it contains no tests.
  if (event.name === fileOf(event, root)) {
    totals.failed.push({ name: 'contains no tests', file: event.name, errorText: '' });
    return;
  }
  const reason = event.skip ?? event.todo;
  if (reason !== undefined && reason !== false) {
    totals.skipped.push({
      name: event.name,
      file: fileOf(event, root),
      reason: typeof reason === 'string' && reason !== '' ? reason : 'no reason given',
    });
  } else if (event.details.type !== 'suite') {
    totals.passed += 1;
  }
}

function countFailed(event: Event, root: string, totals: Totals, lastOutput: LastOutput): void {
  // A parent test fails with its subtests. Count only the subtests.
  const { error } = event.details;
  if (error?.failureType === 'subtestsFailed') return;
  const file = fileOf(event, root);
  const exitMessage = describeExit(error);
  if (event.name === file && exitMessage !== null) {
    totals.failed.push({ name: exitMessage, file, errorText: lastOutput.of(file) });
    return;
  }
  const errorText = formatError(error?.cause ?? error);
  if (event.file === SHARED_PROCESS)
    totals.failed.push({ name: 'failed outside its tests', file: event.name, errorText });
  else totals.failed.push({ name: event.name, file, errorText });
}

/**
 * Describes how a file's process exited, for a process that died without reporting a failed test. Node's test runner
 * only says "test failed" in that case.
 */
function describeExit(error: Event['details']['error']): string | null {
  if (typeof error?.signal === 'string') return `process was killed by ${error.signal}; last output:`;
  if (typeof error?.exitCode === 'number') {
    return `process exited with code ${error.exitCode}; last output:`;
  }
  return null;
}

export function formatError(error: unknown): string {
  const text = typeof error === 'string' ? error : inspect(error, { colors: false });
  return text.slice(0, MAX_ERROR_CHARACTERS).split('\n').slice(0, MAX_ERROR_LINES).join('\n');
}

/** Keeps the tail of each file's output. */
class LastOutput {
  readonly #tails = new Map<string, string>();
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  add({ file = '', message }: { readonly file?: string; readonly message: string }): void {
    const name = relative(file, this.#root);
    this.#tails.set(name, `${this.#tails.get(name) ?? ''}${message}`.slice(-MAX_ERROR_CHARACTERS));
  }

  of(file: string): string {
    const tail = this.#tails.get(file)?.trimEnd() ?? '';
    return tail === '' ? '(none)' : tail.split('\n').slice(-MAX_ERROR_LINES).join('\n');
  }
}

function fileOf(event: Event, root: string): string {
  return event.file === undefined ? '' : relative(event.file, root);
}

function relative(file: string, root: string): string {
  return path.relative(root, path.resolve(root, file));
}
