/**
 * Completes the setup of a checkout after `npm ci`. npm also runs this script when a user installs from a git URL: it
 * clones the repository, installs the build dependencies, and packs the clone without running `prepack`.
 *
 * This is a `postprepare` script because npm warns users about an installed package that has a `prepare` script.
 */
'use strict';

var path = require('path');
var launcher = require('../../bin/launch.cjs');
var libatomic = require('../../bin/libatomic.cjs');
var fetchLibatomic = require('./fetch-libatomic.cjs');

var host = launcher.realHost();
if (!host.exists(libatomic.PRIVATE_COPY) && libatomic.isMissing(host)) fetchLibatomic(host);

// npm sets this variable when it prepares a git dependency (to prevent infinite recursion), but not in a checkout.
if (process.env._PACOTE_NO_PREPARE_) launcher.launch(path.join(__dirname, 'prepack.ts'), []);
