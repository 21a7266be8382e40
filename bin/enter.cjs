/** Separate from launch.cjs, because a Node version without `import()` cannot parse this file. */
'use strict';

var url = require('url');

module.exports = function enter(file) {
  return import(url.pathToFileURL(file).href);
};
