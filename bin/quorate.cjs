#!/usr/bin/env node
/** The `quorate` executable. */
'use strict';

var fs = require('fs');
var path = require('path');
var launcher = require('./launch.cjs');

var args = process.argv.slice(2);
// When run through a symbolic link named etcd, act as etcd. The package does not install such a link, because it could
// shadow a real etcd.
if (path.basename(process.argv[1]) === 'etcd') args.unshift('etcd');

// A checkout has the source. The npm package has compiled code, because Node does not run TypeScript inside
// node_modules.
var source = path.join(__dirname, '..', 'cli', 'main.ts');
var compiled = path.join(__dirname, '..', 'dist', 'cli', 'main.js');
var program = fs.existsSync(source) ? source : compiled;

if (fs.existsSync(program)) {
  launcher.launch(program, args);
} else {
  process.stderr.write(
    'quorate: this package was installed from a git URL with scripts disabled, so it was not built. ' +
      'Run: npm uninstall quorate && npm install --ignore-scripts=false GIT-URL\n',
  );
  process.exitCode = 1;
}
