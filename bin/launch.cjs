/**
 * Runs a TypeScript file with the pinned Node: the Node version that npm installs as a dependency of this project. This
 * launcher starts under whichever Node the user has. It uses old syntax, so that an old Node prints a clear error
 * instead of a syntax error.
 */
'use strict';

var childProcess = require('child_process');
var fs = require('fs');
var os = require('os');
var path = require('path');

var ROOT = path.join(__dirname, '..');
var OLDEST_MAJOR = 24;

/** The properties of this machine. Tests substitute their own values. */
function realHost() {
  return {
    platform: process.platform,
    arch: process.arch,
    version: process.version,
    execPath: process.execPath,
    env: process.env,
    pinnedNode: findPinnedNode(process.platform, process.arch),
    exists: fs.existsSync,
  };
}

/** The path of the pinned Node; null if this system cannot run it. */
function findPinnedNode(platform, arch) {
  // The pinned Node is linked against glibc: on musl (Alpine) it is installed but does not start.
  var loader = arch === 'arm64' ? '/lib/ld-linux-aarch64.so.1' : '/lib64/ld-linux-x86-64.so.2';
  if (platform === 'linux' && !fs.existsSync(loader)) return null;
  var name = 'node-' + platform + '-' + arch;
  // The Node package is a sibling of this package if Quorate is installed as a dependency, and is inside it otherwise.
  var directories = [path.join(ROOT, 'node_modules'), path.join(ROOT, '..')];
  var found = directories
    .map(function (directory) {
      return path.join(directory, name, 'bin', 'node');
    })
    .filter(fs.existsSync);
  return found.length > 0 ? found[0] : null;
}

/**
 * Chooses the Node to run. Returns one of:
 * - `{node: path}` to run that executable
 * - `{node: null}` to use the Node of the current process
 * - `{problem: message}` if no suitable Node is installed
 */
function chooseNode(host) {
  if (host.pinnedNode !== null) {
    return { node: sameFile(host.pinnedNode, host.execPath) ? null : host.pinnedNode };
  }
  if (Number(host.version.slice(1).split('.')[0]) >= OLDEST_MAJOR) return { node: null };
  if (isPinnedFor(host.platform, host.arch)) {
    return {
      problem:
        'this is Node ' +
        host.version +
        ' and Quorate needs ' +
        OLDEST_MAJOR +
        ', which npm has not installed here. Run: npm install --include=optional',
    };
  }
  return {
    problem:
      'this is Node ' +
      host.version +
      ' and Quorate needs ' +
      OLDEST_MAJOR +
      ' or newer. Run: sudo npx --yes n ' +
      OLDEST_MAJOR,
  };
}

function isPinnedFor(platform, arch) {
  return platform === 'linux' && (arch === 'x64' || arch === 'arm64');
}

function sameFile(a, b) {
  try {
    return fs.realpathSync(a) === fs.realpathSync(b);
  } catch (_error) {
    return false;
  }
}

/**
 * Returns an error message if a library is missing, or null. The RocksDB binding links against libatomic, which a
 * minimal Debian lacks. Loading the binding is slow, so it is tried only if libatomic is in none of the usual
 * directories.
 */
function findMissingLibrary(host, node) {
  if (host.platform !== 'linux') return null;
  var directories = ['/lib', '/lib64', '/usr/lib', '/usr/lib64'].concat((host.env.LD_LIBRARY_PATH || '').split(':'));
  var triplet = (host.arch === 'arm64' ? 'aarch64' : 'x86_64') + '-linux-gnu';
  directories.push('/lib/' + triplet, '/usr/lib/' + triplet);
  var isThere = directories.some(function (directory) {
    return directory !== '' && host.exists(directory + '/libatomic.so.1');
  });
  if (isThere) return null;
  var message = (host.loadBinding || loadBinding)(node || host.execPath);
  if (message === null) return null;
  if (message.indexOf('libatomic') >= 0) {
    return 'RocksDB needs the library libatomic.so.1, which is not installed. Run: ' + installLibatomic(host);
  }
  return 'cannot load the RocksDB binding (' + message + '). Run: npm install';
}

function installLibatomic(host) {
  if (host.exists('/usr/bin/apt-get')) return 'sudo apt-get install -y libatomic1';
  if (host.exists('/usr/bin/dnf')) return 'sudo dnf install -y libatomic';
  if (host.exists('/usr/bin/zypper')) return 'sudo zypper install -y libatomic1';
  if (host.exists('/sbin/apk')) return 'sudo apk add libatomic';
  return 'your package manager to install libatomic';
}

/** The loader's error message if the binding does not load; otherwise null. */
function loadBinding(node) {
  // The system's error is at the end of the chain of causes.
  var script =
    'try { require("rocksdb-native") } catch (e) { while (e.cause) e = e.cause; console.log(e.message); process.exitCode = 1 }';
  var result = childProcess.spawnSync(node, ['-e', script], { cwd: ROOT, encoding: 'utf8' });
  if (result.status === 0) return null;
  if (result.error) return result.error.message;
  // If Node itself needs the missing library, the script never runs, and the loader's message is on stderr.
  return result.stdout.trim() || result.stderr.trim() || 'status ' + result.status;
}

/** The error message that prevents the launch; null if there is none. */
function findProblem(host, needsRocksDb) {
  var chosen = chooseNode(host);
  if (chosen.problem) return chosen.problem;
  return needsRocksDb ? findMissingLibrary(host, chosen.node) : null;
}

/**
 * @param {string} file absolute path of the program
 * @param {string[]} args its arguments
 * @param {{needsRocksDb?: boolean}} options
 */
function launch(file, args, options) {
  // As in cli/main.ts: this process may stay as the program's parent, and SIGUSR1 would open a debugger in it.
  process.on('SIGUSR1', function () {});
  process.on('SIGUSR2', function () {});
  var host = realHost();
  var problem = findProblem(host, Boolean(options && options.needsRocksDb));
  if (problem !== null) {
    process.stderr.write('quorate: ' + problem + '\n');
    process.exitCode = 1;
    return;
  }
  // Node trusts the system's CAs, such as a company's own, only if NODE_USE_SYSTEM_CA is set when Node starts. Setting
  // it here therefore requires a new start of Node. A user can set it to 0 to trust only Node's bundled CAs.
  var isTrustSet = process.env.NODE_USE_SYSTEM_CA !== undefined;
  if (!isTrustSet) process.env.NODE_USE_SYSTEM_CA = '1';
  var node = chooseNode(host).node;
  var command = node === null ? [process.execPath].concat(process.execArgv) : [node];
  var canReplace = typeof process.execve === 'function' && process.platform !== 'win32';
  if (node === null && (isTrustSet || !canReplace)) {
    process.argv = [process.argv[0], file].concat(args);
    void require('./enter.cjs')(file);
  } else if (canReplace) {
    process.execve(command[0], command.concat(file, args), process.env);
  } else {
    runAsChild(node, [file].concat(args));
  }
}

/**
 * Runs the program in a child process, because an old Node has no execve. Forwards signals, and exits like the child.
 */
function runAsChild(node, args) {
  var child = childProcess.spawn(node, args, { stdio: 'inherit' });
  var signals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
  var forward = function (signal) {
    // The terminal also sends Ctrl-C and Ctrl-\ to the child, which would treat a second signal as a request to stop
    // immediately.
    var fromTerminal = (signal === 'SIGINT' || signal === 'SIGQUIT') && process.stdin.isTTY;
    if (!fromTerminal) child.kill(signal);
  };
  signals.forEach(function (signal) {
    process.on(signal, function () {
      forward(signal);
    });
  });
  child.on('error', function (error) {
    process.stderr.write('quorate: cannot run ' + node + ' (' + error.message + '). Run: npm install\n');
    process.exitCode = 1;
  });
  child.on('exit', function (code, signal) {
    if (signal === null) {
      process.exit(code);
    }
    signals.forEach(function (name) {
      process.removeAllListeners(name);
    });
    process.kill(process.pid, signal);
    // This process is still running if the signal is ignored by default. Exit with the shell's code for that signal.
    process.exit(128 + (os.constants ? os.constants.signals[signal] : 0));
  });
}

module.exports = { launch: launch, findProblem: findProblem, findPinnedNode: findPinnedNode };
