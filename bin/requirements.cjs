/**
 * Ends the process with one line if Quorate cannot run here. An old Node.js must get this far, so the files in `bin/`
 * use only the syntax of Node.js 12, and load this file before any built-in module.
 */
'use strict';

// biome-ignore lint/style/useNodejsImportProtocol: Node.js 12 does not know the prefix
const { fstatSync, writeSync } = require('fs');

/** As in `engines`. Earlier releases of Node.js 26 may lack `node:ffi`, or fail to restore a small backup. */
const OLDEST_MAJOR = 26;
const OLDEST_MINOR = 15;

/** As in platform/process/journal.ts, the prefix marks the line as an error in systemd's journal. */
function fail(message) {
  const { dev, ino } = fstatSync(2, { bigint: true });
  writeSync(2, `${process.env.JOURNAL_STREAM === `${dev}:${ino}` ? '<3>' : ''}quorate: ${message}\n`);
  process.exit(1);
}

/** Members and tests do not run on Windows, but client commands do. */
function refuseWindows() {
  if (process.platform !== 'win32') return;
  fail('Windows is not supported. Use WSL 2: https://learn.microsoft.com/windows/wsl/install');
}

const [major, minor] = process.versions.node.split('.').map(Number);
if (major < OLDEST_MAJOR || (major === OLDEST_MAJOR && minor < OLDEST_MINOR)) {
  fail(
    `${process.execPath} is Node.js ${process.versions.node}. Install Node.js ${OLDEST_MAJOR}.${OLDEST_MINOR} ` +
      'or later, and put it first on the PATH: https://nodejs.org/en/download',
  );
}

// `npm start` runs this file first, because cmd.exe has no `exec`.
if (require.main === module) refuseWindows();

module.exports = { fail, refuseWindows };
