/** Members and tests do not run on Windows. `npm start` runs this file first, because cmd.exe has no `exec`. */
'use strict';

var PROBLEM = 'Windows is not supported. Use WSL 2: https://learn.microsoft.com/windows/wsl/install';

function exitOnWindows() {
  if (process.platform !== 'win32') return;
  console.error('quorate: ' + PROBLEM);
  process.exit(1);
}

if (require.main === module) exitOnWindows();

module.exports = { PROBLEM: PROBLEM, exitOnWindows: exitOnWindows };
