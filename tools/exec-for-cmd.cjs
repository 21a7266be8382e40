/**
 * Provides `exec` for Windows' cmd, which lacks it. `npm start` uses `exec` to replace its shell, so that Ctrl-C and
 * the termination of npm reach the cluster directly. npm runs this after each `npm ci`, and searches node_modules/.bin
 * for commands first.
 */
'use strict';

var fs = require('fs');
var path = require('path');

if (process.platform === 'win32') fs.writeFileSync(path.join('node_modules', '.bin', 'exec.cmd'), '@%*\r\n');
