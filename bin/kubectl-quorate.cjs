#!/usr/bin/env node
/** The `kubectl-quorate` executable, which kubectl runs as `kubectl quorate`. */
'use strict';

const launch = require('./launch.cjs');

launch('kubectl', process.argv.slice(2));
