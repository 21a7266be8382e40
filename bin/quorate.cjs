#!/usr/bin/env node
/** The `quorate` executable. */
'use strict';

const { refuseWindows } = require('./requirements.cjs');
const { basename } = require('node:path');
const launch = require('./launch.cjs');

const args = process.argv.slice(2);
// When run through a symbolic link named etcd, act as etcd. The package does not install such a link, because it could
// shadow a real etcd.
if (basename(process.argv[1]) === 'etcd') args.unshift('etcd');
if (['up', 'node', 'etcd'].includes(args[0])) refuseWindows();

launch('cli', args);
