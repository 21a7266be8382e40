/**
 * Compiles the product when a user installs it from a git URL. In that case npm clones the repository, installs the
 * build dependencies, and packs the clone without running `prepack`. npm also runs this script after each `npm ci` in a
 * checkout, where the script does nothing.
 *
 * This is a `postprepare` script because npm warns users about an installed package that has a `prepare` script.
 */
'use strict';

var path = require('path');

// npm sets this variable when it prepares a git dependency (to prevent infinite recursion), but not in a checkout.
if (process.env._PACOTE_NO_PREPARE_) {
  require('../../bin/launch.cjs').launch(path.join(__dirname, 'prepack.ts'), [], {});
}
