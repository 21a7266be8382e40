/** Runs one of the package's programs in this process, with the system's CAs. */
'use strict';

const { fail } = require('./requirements.cjs');
const { existsSync } = require('node:fs');
const { join } = require('node:path');

/**
 * @param {'cli' | 'kubectl'} program
 * @param {string[]} args
 */
module.exports = function launch(program, args) {
  // A checkout has the source. The npm package has bundles, because Node.js runs no TypeScript in node_modules.
  const file = [`${program}/main.ts`, `dist/${program}/main.js`]
    .map((name) => join(__dirname, '..', name))
    .find(existsSync);
  if (file === undefined) {
    fail(
      'this package was installed from a git URL with scripts disabled, so it was not built. ' +
        'Run: npm uninstall quorate && npm install --ignore-scripts=false GIT-URL',
    );
  }
  // Node.js reads this variable only when it starts. A user sets it to 0 to trust only the CAs of Node.js.
  if (process.env.NODE_USE_SYSTEM_CA === undefined && process.platform !== 'win32') {
    const env = { ...process.env, NODE_USE_SYSTEM_CA: '1' };
    process.execve(process.execPath, [process.execPath, ...process.execArgv, file, ...args], env);
  }
  process.argv = [process.argv[0], file, ...args];
  require(file);
};
