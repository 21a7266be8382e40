/**
 * Runs a TypeScript file under the Node that this project pins, whatever Node the user has.
 * Written so that any Node can parse it: an old one has to get a sentence, not a syntax error.
 */
'use strict';

var childProcess = require('child_process');
var fs = require('fs');
var os = require('os');
var path = require('path');

var ROOT = path.join(__dirname, '..');
var OLDEST_MAJOR = 24;

/** The facts that the decisions below are made from; tests give others. */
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

/** The path of the pinned Node; null where there is none that this system can run. */
function findPinnedNode(platform, arch) {
  // The pinned Node is linked against glibc: on musl (Alpine) it is installed but does not start.
  var loader = arch === 'arm64' ? '/lib/ld-linux-aarch64.so.1' : '/lib64/ld-linux-x86-64.so.2';
  if (platform === 'linux' && !fs.existsSync(loader)) return null;
  var name = 'node-' + platform + '-' + arch;
  // The package of Node lies beside this one when this is a dependency of another, and inside it otherwise.
  var directories = [path.join(ROOT, 'node_modules'), path.join(ROOT, '..')];
  var found = directories
    .map(function (directory) {
      return path.join(directory, name, 'bin', 'node');
    })
    .filter(fs.existsSync);
  return found.length > 0 ? found[0] : null;
}

/** Which Node to use: `{node}` is its path, `{node: null}` means this very process, `{problem}` says why none. */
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
 * RocksDB's binding is linked against libatomic, which a minimal Debian lacks. Looking for the file costs
 * microseconds; only where it is in none of the usual places is the binding itself loaded, to be sure.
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

/** What the loader says when the binding does not load; null when it does. */
function loadBinding(node) {
  // The system's own words are at the end of the chain of causes.
  var script =
    'try { require("rocksdb-native") } catch (e) { while (e.cause) e = e.cause; console.log(e.message); process.exitCode = 1 }';
  var result = childProcess.spawnSync(node, ['-e', script], { cwd: ROOT, encoding: 'utf8' });
  if (result.status === 0) return null;
  if (result.error) return result.error.message;
  // Node itself may need the library too. It then prints nothing but the loader's words.
  return result.stdout.trim() || result.stderr.trim() || 'status ' + result.status;
}

/** The sentence that stops the launch; null when nothing does. */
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
  var host = realHost();
  var problem = findProblem(host, Boolean(options && options.needsRocksDb));
  if (problem !== null) {
    process.stderr.write('quorate: ' + problem + '\n');
    process.exitCode = 1;
    return;
  }
  // Node trusts the authorities of the system, as a company adds its own to them, only if it is told to when it starts.
  // Set to 0, this variable has Node trust its own list alone.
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
 * Runs the program in a child process, because an old Node cannot replace this one. Signals are passed down, exit code
 * or signal come back up.
 */
function runAsChild(node, args) {
  var child = childProcess.spawn(node, args, { stdio: 'inherit' });
  var signals = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT'];
  var forward = function (signal) {
    // A terminal sends Ctrl-C and Ctrl-\ to the child as well: a second copy would read as "stop at once".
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
    // The process is still here after a signal whose default is to be ignored: it ends with the matching exit code.
    process.exit(128 + (os.constants ? os.constants.signals[signal] : 0));
  });
}

module.exports = { launch: launch, findProblem: findProblem, findPinnedNode: findPinnedNode };
