/**
 * Runs after `npm ci` in a checkout, and when a user installs from a git URL: npm then clones the repository, installs
 * the build dependencies, and packs the clone without running `prepack`.
 *
 * This is a `postprepare` script because npm warns users about an installed package that has a `prepare` script.
 */
'use strict';

// Under an old Node.js, npm silently omits optional packages, so the installation must not succeed.
require('../../bin/requirements.cjs');

// npm sets this variable when it prepares a git dependency (to prevent infinite recursion), but not in a checkout.
if (process.env._PACOTE_NO_PREPARE_) void import('./prepack.ts');
