/**
 * Compiles the product, which the checkout runs from its sources, to JavaScript: for the image, the npm packages and
 * whatever else is shipped. `node tools/package/compile.ts FOLDER` does the same from a shell. It imports nothing but
 * Node's own modules, and runs before anything but the dependencies is there.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** Files that the program reads at run time beside its code. */
const assets = [
  { directory: 'node/api/ui', isWanted: (name: string) => name !== 'tsconfig.json' },
  { directory: 'node/etcd/proto', isWanted: (name: string) => name.endsWith('.proto') },
];

/**
 * Writes what `quorate` and its client need to run, and nothing else: what tsconfig.json beside this file names, with
 * everything imported from there. The program is `cli/main.js`; packages are looked for in a `node_modules` above it.
 *
 * @param directory is made where it is missing; what it holds under other names stays
 * @throws {Error} with the compiler's words when it fails
 */
export function compileProduct(directory: string): void {
  // Types are not checked: `npm run check` has done that, and doing it here would take four times as long.
  runCompiler(['--project', import.meta.dirname, '--outDir', path.resolve(directory), '--noCheck']);
  for (const asset of assets) {
    const target = path.join(directory, asset.directory);
    mkdirSync(target, { recursive: true });
    for (const name of readdirSync(path.join(root, asset.directory)).filter(asset.isWanted)) {
      cpSync(path.join(root, asset.directory, name), path.join(target, name));
    }
  }
  // This file says that the code is made of modules, and of which version.
  const { name, version, license, type } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  writeFileSync(path.join(directory, 'package.json'), `${JSON.stringify({ name, version, license, type }, null, 2)}\n`);
  cpSync(path.join(root, 'LICENSE'), path.join(directory, 'LICENSE'));
}

/**
 * Writes the client as others import it: modules with declarations, and the same for `require` in `commonjs/`, for
 * tools that cannot give it a module.
 *
 * @throws {Error} with the compiler's words when it fails
 */
export function compileClient(directory: string): void {
  const commonJs = path.join(directory, 'commonjs');
  const project = path.join(import.meta.dirname, 'tsconfig.client.json');
  runCompiler(['--project', project, '--outDir', path.resolve(directory), '--noCheck']);
  const asCommonJs = ['--module', 'commonjs', '--moduleResolution', 'bundler', '--verbatimModuleSyntax', 'false'];
  runCompiler(['--project', project, '--outDir', path.resolve(commonJs), '--noCheck', ...asCommonJs]);
  writeFileSync(path.join(commonJs, 'package.json'), '{ "type": "commonjs" }\n');
}

function runCompiler(args: readonly string[]): void {
  const compiler = path.join(root, 'node_modules/typescript/bin/tsc');
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [compiler, ...args], { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`tsc ${args.join(' ')} ended with ${status}:\n${stdout}${stderr}`);
}

if (import.meta.main) {
  const [directory] = process.argv.slice(2);
  if (directory === undefined) {
    console.error('usage: node tools/package/compile.ts FOLDER');
    process.exitCode = 2;
  } else {
    compileProduct(directory);
  }
}
