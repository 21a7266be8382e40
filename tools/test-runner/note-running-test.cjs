/**
 * Preloaded into the process of a core test file. It writes down each test that starts, so that the runner can name a
 * test that hangs. Node's own events are asynchronous, so a test in an endless loop would never be reported.
 */
'use strict';

const { tracingChannel } = require('node:diagnostics_channel');
const { writeFileSync } = require('node:fs');

const file = process.env.TEST_NOTE_FILE;
// Forks and workers inherit the preload, and must not overwrite the note.
delete process.env.TEST_NOTE_FILE;

if (file !== undefined) {
  const note = { pid: process.pid, outermost: null, innermost: null };
  writeFileSync(file, JSON.stringify(note));
  tracingChannel('node.test').start.subscribe(({ name, nesting }) => {
    // Node's root test starts whenever no other test is left.
    note.innermost = name === '<root>' ? null : name;
    if (nesting === 0) note.outermost = note.innermost;
    writeFileSync(file, JSON.stringify(note));
  });
}
