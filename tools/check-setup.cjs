/** Runs before `npm test` and `npm run check`, which would otherwise fail with a stack trace. */
'use strict';

const { fail, refuseWindows } = require('../bin/requirements.cjs');
const { existsSync } = require('node:fs');
const { join } = require('node:path');

refuseWindows();
if (!existsSync(join(__dirname, '../node_modules/esbuild'))) {
  fail('the development dependencies are not installed. Run: npm ci --include=dev');
}
