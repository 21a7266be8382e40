/** `node tools/run.cjs FILE [ARG…]`: runs one of the project's own scripts under the pinned Node. */
'use strict';

var fs = require('fs');
var path = require('path');
var launcher = require('../bin/launch.cjs');
var windows = require('../bin/windows.cjs');

var file = path.resolve(process.argv[2]);

// Other scripts, such as the examples, also run after a production install.
if (file === path.join(__dirname, 'test.ts') || file === path.join(__dirname, 'check.ts')) {
  windows.exitOnWindows();
  if (!fs.existsSync(path.join(__dirname, '..', 'node_modules', 'esbuild'))) {
    console.error('quorate: the development dependencies are not installed. Run: npm ci --include=dev');
    process.exit(1);
  }
}

launcher.launch(file, process.argv.slice(3));
