/** Finds libatomic, which the pinned Node and RocksDB link against, and which a minimal Linux lacks. */
'use strict';

var childProcess = require('child_process');
var path = require('path');

/** The copy that `npm ci` puts into a checkout if the system has none. */
var PRIVATE_COPY = path.join(__dirname, '..', 'node_modules', '.lib', 'libatomic.so.1');

/** Starting Node takes time, so it is tried only if the library is in none of the usual directories. */
function isMissing(host) {
  if (host.pinnedNode === null || host.platform === 'darwin') return false;
  var triplet = (host.arch === 'arm64' ? 'aarch64' : 'x86_64') + '-linux-gnu';
  var directories = ['/lib64', '/usr/lib64', '/lib/' + triplet, '/usr/lib/' + triplet].concat(searchPath(host.env));
  var isThere = directories.some(function (directory) {
    return host.exists(directory + '/libatomic.so.1');
  });
  return !isThere && (host.readStartError || readStartError)(host.pinnedNode).indexOf('libatomic') >= 0;
}

function readStartError(node) {
  return childProcess.spawnSync(node, ['--version'], { encoding: 'utf8' }).stderr || '';
}

/** Omits empty entries, which the loader would take for the working directory. */
function searchPath(env) {
  return (env.LD_LIBRARY_PATH || '').split(':').filter(Boolean);
}

/** Lets the programs that this process starts load the checkout's copy, as long as the system has none. */
function usePrivateCopy(host) {
  if (!host.exists(PRIVATE_COPY) || !isMissing(host)) return;
  host.env.LD_LIBRARY_PATH = searchPath(host.env).concat(path.dirname(PRIVATE_COPY)).join(':');
}

function installCommand(host) {
  if (host.exists('/usr/bin/apt-get')) return 'sudo apt-get install -y libatomic1';
  if (host.exists('/usr/bin/dnf')) return 'sudo dnf install -y libatomic';
  if (host.exists('/usr/bin/zypper')) return 'sudo zypper install -y libatomic1';
  return 'your package manager to install libatomic';
}

module.exports = {
  PRIVATE_COPY: PRIVATE_COPY,
  installCommand: installCommand,
  isMissing: isMissing,
  usePrivateCopy: usePrivateCopy,
};
