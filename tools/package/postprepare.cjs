/**
 * Compiles the product when a user installs it from a git URL. In that case npm clones the repository, installs the
 * build dependencies, and packs the clone without running `prepack`. npm also runs this after each `npm ci` in a
 * checkout, where it does nothing. If it were the `prepare` script, npm would warn users that the installed package
 * wants to run a script.
 */
'use strict';

var path = require('path');

// npm sets this variable in a cloned dependency to prevent infinite recursion.
if (process.env._PACOTE_NO_PREPARE_) {
  require('../../bin/launch.cjs').launch(path.join(__dirname, 'prepack.ts'), [], {});
}
