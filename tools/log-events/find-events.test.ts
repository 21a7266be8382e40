import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findEvents } from './find-events.ts';

const eventsIn = (...texts: string[]) => findEvents(new Map(texts.map((text, n) => [`file${n}.ts`, text])));
const found = (...texts: string[]): string[] => eventsIn(...texts).map(({ levels, name }) => `${levels} ${name}`);

test('finds direct calls, and ignores other functions with the same names', () => {
  const source = `log('info', 'a', {}); this.#log?.('warn', 'b', {}); log.write('debug', 'c');
    socket.write('text', 'utf8'); member.log(index, options); // log('info', 'commented', {})`;
  assert.deepEqual(found(source), ['info a', 'warn b', 'debug c']);
});

test('finds both branches of a choice', () => {
  assert.deepEqual(found("log(isLow ? 'error' : 'info', isLow ? 'a' : 'b', {})"), ['error a', 'info b']);
  assert.deepEqual(found("const event = x ? 'a' : 'b'; log(y ? 'warn' : 'info', event)"), [
    'warn,info a',
    'warn,info b',
  ]);
});

test('follows a wrapper to its callers in other files', () => {
  const wrappers = `const logger = { error: (fields, event) => log('error', event, fields) };
    function audit(event) { return () => log('info', event, {}); }`;
  assert.deepEqual(found("logger.error({}, 'a'); audit('b'); console.error('c')", wrappers), ['error a', 'info b']);
});

test('reads the fields and the message of a collected warning', () => {
  const source =
    // biome-ignore lint/suspicious/noTemplateCurlyInString: the string is source code
    "const base = { flag }; warnings.push({ event: 'a', fields: { ...base, why: `${flag} has no effect` } })";
  assert.deepEqual(eventsIn(source), [
    { file: 'file0.ts', name: 'a', levels: ['warn'], fields: ['flag', 'why'], message: '… has no effect' },
  ]);
});

test('refuses an event that it cannot read', () => {
  assert.throws(() => found("\nlog('info', names[kind], {})"), /file0\.ts:2: the name of this log event is computed/);
  assert.throws(() => found("log(levelOf(error), 'a', {})"), /the level of this log event is computed/);
});
