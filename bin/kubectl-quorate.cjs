#!/usr/bin/env node
/** The `kubectl-quorate` executable, which kubectl runs as `kubectl quorate`. */
'use strict';

var fs = require('fs');
var path = require('path');
var launcher = require('./launch.cjs');

// A checkout has the source, and the npm package has the compiled code: see quorate.cjs.
var source = path.join(__dirname, '..', 'kubectl', 'main.ts');
var program = fs.existsSync(source) ? source : path.join(__dirname, '..', 'dist', 'kubectl', 'main.js');

launcher.launch(program, process.argv.slice(2));
