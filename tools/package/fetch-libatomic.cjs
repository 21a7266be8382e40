/**
 * Copies libatomic from the distribution's own package into the checkout, without root. This runs under the user's Node,
 * because the pinned Node cannot start yet.
 */
'use strict';

var childProcess = require('child_process');
var fs = require('fs');
var os = require('os');
var path = require('path');
var libatomic = require('../../bin/libatomic.cjs');

var COMMAND_TIMEOUT_MS = 120000;

/** Prints one line and never throws, so that the installation succeeds without apt or its mirrors. */
module.exports = function fetchLibatomic(host) {
  var outcome = 'so the package libatomic1 was unpacked into node_modules/.lib';
  try {
    copyFromPackage(libatomic.PRIVATE_COPY);
  } catch (error) {
    outcome = 'and cannot be downloaded (' + error.message + '). Run: ' + libatomic.installCommand(host);
  }
  process.stdout.write('quorate: libatomic.so.1 is not installed, ' + outcome + '\n');
};

function copyFromPackage(target) {
  var work = fs.mkdtempSync(path.join(os.tmpdir(), 'quorate-libatomic-'));
  try {
    fs.mkdirSync(path.dirname(target), { recursive: true });
    fs.copyFileSync(unpack(download(work), work), target);
  } finally {
    fs.rmSync(work, { recursive: true, force: true });
  }
}

/** Returns the name of the package file. apt verifies it against the distribution's signed index. */
function download(work) {
  // The system's package lists may be absent or stale, and only root can update them. Its hooks would change the system.
  var settings = [
    'Dir::State::Lists "' + work + '/lists";',
    'Dir::Cache "' + work + '";',
    'Acquire::Languages "none";',
    '#clear APT::Update;',
  ];
  fs.mkdirSync(path.join(work, 'lists', 'partial'), { recursive: true });
  fs.writeFileSync(path.join(work, 'apt.conf'), settings.join('\n') + '\n');
  try {
    run('apt-get', ['--config-file=apt.conf', 'update'], work);
  } catch (_error) {
    // One broken third-party source fails the update, although the distribution's own lists have arrived.
  }
  run('apt-get', ['--config-file=apt.conf', 'download', 'libatomic1'], work);
  return fs.readdirSync(work).find(function (name) {
    return path.extname(name) === '.deb';
  });
}

/** Returns the path of the library. */
function unpack(packageFile, work) {
  var library = /^.*\/libatomic\.so\.1\.[\d.]+$/m.exec(run('dpkg-deb', ['--vextract', packageFile, 'files'], work));
  if (library === null) throw new Error(packageFile + ' does not contain it');
  return path.join(work, 'files', library[0]);
}

function run(program, args, directory) {
  var result = childProcess.spawnSync(program, args, { cwd: directory, encoding: 'utf8', timeout: COMMAND_TIMEOUT_MS });
  if (result.status === 0) return result.stdout;
  if (!result.error) throw new Error(program + ': ' + result.stderr.trim().split('\n').pop());
  throw new Error(result.error.code === 'ENOENT' ? 'this system has no ' + program : result.error.message);
}
