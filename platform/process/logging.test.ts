import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, constants, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { test } from 'node:test';
import { createLogger, type LoggerOptions } from './logging.ts';

function linesOf(
  level: LoggerOptions['level'],
  body: (log: ReturnType<typeof createLogger>['log']) => void,
): unknown[] {
  const lines: unknown[] = [];
  const logger = createLogger({ level, member: 'm1', destination: { write: (line) => lines.push(JSON.parse(line)) } });
  body(logger.log);
  return lines;
}

test('a log line is JSON with level, time, member, event and fields', () => {
  const [line] = linesOf('info', (log) => log('info', 'role_changed', { role: 'Leader', term: 7 }));
  const { time, ...rest } = line as { time: string };
  assert.deepEqual(rest, { level: 'info', member: 'm1', event: 'role_changed', role: 'Leader', term: 7 });
  assert.equal(new Date(time).toISOString(), time);
});

test("with etcd's fields, every line has ts and msg", () => {
  const lines: { ts: string; msg: string }[] = [];
  const destination = { write: (line: string) => lines.push(JSON.parse(line)) };
  const { log } = createLogger({ level: 'info', member: 'm1', hasEtcdFields: true, destination });
  log('info', 'role_changed', {});
  log('info', 'ready', { msg: 'ready to serve' });
  assert.deepEqual(
    lines.map(({ msg }) => msg),
    ['role changed', 'ready to serve'],
  );
  assert.match(lines[0]!.ts, /^[\d-]+T[\d:]+\.\d{6}Z$/);
});

test('lines below the log level are omitted', () => {
  assert.equal(linesOf('warn', (log) => log('info', 'role_changed', {})).length, 0);
  assert.equal(linesOf('silent', (log) => log('error', 'disk_failed', {})).length, 0);
});

test('an error field is logged with its message', () => {
  const [line] = linesOf('info', (log) => log('error', 'disk_failed', { err: new Error('EIO') }));
  assert.equal((line as { err: { message: string } }).err.message, 'EIO');
});

const lastWords = (lines: number): string[] => [
  '--input-type=module',
  '-e',
  `import { createLogger } from ${JSON.stringify(path.join(import.meta.dirname, 'logging.ts'))};
  const logger = createLogger({ level: 'info', member: 'm1' });
  process.stdin.once('data', () => {
    for (let line = 0; line < ${lines}; line++) logger.log('error', 'last_words', { line });
    logger.flush();
    process.exit(1);
  });`,
];

test('lines logged before an abrupt exit reach standard error', () => {
  const { stderr } = spawnSync(process.execPath, lastWords(1000), { encoding: 'utf8', input: 'now' });
  assert.equal(stderr.trimEnd().split('\n').length, 1000, stderr.slice(0, 500));
  assert.match(stderr, /"line":999,"event":"last_words"\}\n$/);
});

test('the last lines in a file follow a write that waits for the thread pool', (t) => {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-log-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const [fifo, file] = [path.join(directory, 'fifo'), path.join(directory, 'log')];
  spawnSync('mkfifo', [fifo]);
  // Opening the FIFO occupies the only thread until its other end is opened.
  const program = `import { open, openSync, writeSync } from 'node:fs';
    import { createLogger } from ${JSON.stringify(path.join(import.meta.dirname, 'logging.ts'))};
    const logger = createLogger({ level: 'info', member: 'm1' });
    open(${JSON.stringify(fifo)}, 'r', () => {});
    logger.log('info', 'first', {});
    await new Promise(setImmediate);
    logger.log('info', 'second', {});
    const drained = logger.drain();
    openSync(${JSON.stringify(fifo)}, 'w');
    await drained;
    writeSync(2, 'third');`;
  const output = openSync(file, 'w');
  spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    env: { ...process.env, UV_THREADPOOL_SIZE: '1' },
    stdio: ['ignore', 'ignore', output],
  });
  closeSync(output);
  assert.deepEqual(readFileSync(file, 'utf8').match(/first|second|third/g), ['first', 'second', 'third']);
});

test('a process exits even if nothing reads its final log lines', async () => {
  const child = spawn(process.execPath, lastWords(1000), { stdio: ['pipe', 'ignore', 'pipe'] });
  child.stderr.destroy();
  await once(child.stderr, 'close');
  child.stdin.write('now');
  assert.deepEqual(await once(child, 'exit'), [1, null]);
});

test('a process exits even if the reader of its final log lines has stalled', async () => {
  const child = spawn(process.execPath, lastWords(20_000), { stdio: ['pipe', 'ignore', 'pipe'] });
  child.stderr.pause();
  child.stdin.write('now');
  assert.deepEqual(await once(child, 'exit'), [1, null]);
  child.stderr.destroy();
});

test('an idle process exits even if the reader of its log has stalled', async (t) => {
  const directory = mkdtempSync(path.join(os.tmpdir(), 'quorate-log-'));
  const pipe = path.join(directory, 'pipe');
  spawnSync('mkfifo', [pipe]);
  const stderr = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK);
  t.after(() => {
    closeSync(stderr);
    rmSync(directory, { recursive: true });
  });
  assert.throws(() => {
    for (;;) writeSync(stderr, Buffer.alloc(4096));
  }, /EAGAIN/);
  // The program has one thread, so once it has accessed a directory, it has also tried to write the line.
  const source = `
    import { stat } from 'node:fs';
    import { createLogger } from ${JSON.stringify(path.join(import.meta.dirname, 'logging.ts'))};
    const logger = createLogger({ level: 'info', member: 'm1' });
    logger.log('error', 'last_words', {});
    setImmediate(() => stat('/', () => {
      logger.flush();
      process.exitCode = 1;
    }));`;
  const child = spawn(process.execPath, ['--input-type=module', '-e', source], {
    stdio: ['ignore', 'ignore', stderr],
    env: { ...process.env, UV_THREADPOOL_SIZE: '1' },
  });
  t.after(() => child.kill('SIGKILL'));
  assert.deepEqual(await once(child, 'exit'), [1, null]);
});
