/**
 * Compiles the product to JavaScript for the image, the npm packages and other artifacts; a checkout runs the sources
 * directly. From a shell, run `node tools/package/compile.ts DIRECTORY`. This file imports only Node built-ins, so it
 * can run as soon as the dependencies are installed.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const root = path.join(import.meta.dirname, '../..');

/** The non-code files that the program reads at run time. */
const assets = [
  { directory: 'node/api/ui', isWanted: (name: string) => name !== 'tsconfig.json' },
  { directory: 'node/etcd/proto', isWanted: (name: string) => name.endsWith('.proto') },
];

/**
 * Writes only the files that `quorate` and its client need to run: those listed in the tsconfig.json in this directory,
 * and their imports. The entry point is `cli/main.js`, and packages are resolved from a `node_modules` above it.
 * @param directory created if missing; existing files with other names are kept
 * @throws {Error} with the compiler's output if it fails
 */
export function compileProduct(directory: string): void {
  // Skip type checking: `npm run check` covers it, and it would make this step four times slower.
  runCompiler(['--project', import.meta.dirname, '--outDir', path.resolve(directory), '--noCheck']);
  // Bundle in a child process: this function is synchronous, and esbuild's synchronous API does not support plugins.
  runScript(path.join(import.meta.dirname, 'bundle-client-node.ts'), [directory]);
  for (const asset of assets) {
    const target = path.join(directory, asset.directory);
    mkdirSync(target, { recursive: true });
    for (const name of readdirSync(path.join(root, asset.directory)).filter(asset.isWanted)) {
      cpSync(path.join(root, asset.directory, name), path.join(target, name));
    }
  }
  // This package.json declares the module type and the version.
  const { name, version, license, type } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  writeFileSync(path.join(directory, 'package.json'), `${JSON.stringify({ name, version, license, type }, null, 2)}\n`);
  cpSync(path.join(root, 'LICENSE'), path.join(directory, 'LICENSE'));
}

/**
 * Compiles the client library: ES modules with declarations, and a copy in `commonjs/` for tools that cannot `require`
 * an ES module.
 * @throws {Error} with the compiler's output if it fails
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
  runScript(path.join(root, 'node_modules/typescript/bin/tsc'), args);
}

function runScript(script: string, args: readonly string[]): void {
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [script, ...args], { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status !== 0)
    throw new Error(`${path.basename(script)} ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`);
}

if (import.meta.main) {
  const [directory] = process.argv.slice(2);
  if (directory === undefined) {
    console.error('usage: node tools/package/compile.ts DIRECTORY');
    process.exitCode = 2;
  } else {
    compileProduct(directory);
  }
}
