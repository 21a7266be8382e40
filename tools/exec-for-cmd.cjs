/**
 * Provides `exec` for Windows' cmd, which lacks it. `npm start` uses `exec` to replace its shell, so that the cluster
 * directly receives the signal when the user presses Ctrl-C or terminates npm.
 *
 * npm runs this script after each `npm ci`. The script writes exec.cmd to node_modules/.bin, where npm looks for
 * commands first.
 */
'use strict';

var fs = require('fs');
var path = require('path');

if (process.platform === 'win32') fs.writeFileSync(path.join('node_modules', '.bin', 'exec.cmd'), '@%*\r\n');
