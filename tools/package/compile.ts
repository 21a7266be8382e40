/**
 * Compiles the product to JavaScript for the image, the npm packages and other artifacts; a checkout runs the sources
 * directly. From a shell, run `node tools/package/compile.ts DIRECTORY`.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { buildSync } from 'esbuild';
import { bundleProgram } from './bundle.ts';
import { BUNDLED_PACKAGES, licensesOf, lockEntriesOf } from './bundled-packages.ts';
import { writeCodeCaches } from './write-code-caches.ts';

const root = path.join(import.meta.dirname, '../..');

/** The non-code files that the program reads at run time. */
const assets = [
  { directory: 'node/console', isWanted: (name: string) => name !== 'tsconfig.json' },
  { directory: 'node/etcd/proto', isWanted: (name: string) => name.endsWith('.proto') },
];

const serverBundles = ['cli/commands/node.js', 'cli/commands/operator.js', 'cli/etcd/run.js'];

/**
 * Writes the bundles, their assets, and the list and licenses of the bundled packages. The entry point is `cli/main.js`,
 * and the remaining packages are resolved from a `node_modules` above it.
 * @param directory created if missing; existing files with other names are kept
 * @param node the Node.js for which to write code caches, which no other version can load; null for none
 * @throws {Error} with the compiler's output if it fails
 */
export async function compileProduct(directory: string, node: string | null = process.execPath): Promise<void> {
  const bundled = await bundleProgram(directory);
  const cached = serverBundles.map((bundle) => path.join(directory, bundle));
  if (node !== null) writeCodeCaches(cached, node);
  writeJson(path.join(directory, BUNDLED_PACKAGES), { packages: lockEntriesOf(bundled) });
  writeFileSync(path.join(directory, 'THIRD-PARTY-LICENSES'), licensesOf(bundled));
  for (const asset of assets) {
    const target = path.join(directory, asset.directory);
    mkdirSync(target, { recursive: true });
    for (const name of readdirSync(path.join(root, asset.directory)).filter(asset.isWanted)) {
      cpSync(path.join(root, asset.directory, name), path.join(target, name), { recursive: true });
    }
  }
  // This package.json declares the module type and the version.
  const { name, version, license } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'));
  writeJson(path.join(directory, 'package.json'), { name, version, license, type: 'commonjs' });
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
  inlineEventSourceParser(path.resolve(commonJs, 'watches/event-stream.js'));
  writeJson(path.join(directory, 'package.json'), { type: 'module' });
  writeJson(path.join(commonJs, 'package.json'), { type: 'commonjs' });
}

/** The package is only an ES module, so the CommonJS file that requires it gets a copy. */
function inlineEventSourceParser(file: string): void {
  buildSync({
    absWorkingDir: root,
    entryPoints: [file],
    outfile: file,
    allowOverwrite: true,
    bundle: true,
    format: 'cjs',
    external: ['../calls/idle-timeout.js'],
    // An alias is resolved from the repository, wherever the file is.
    alias: { 'eventsource-parser': 'eventsource-parser' },
    banner: { js: `/*\n${licensesOf(['node_modules/eventsource-parser'])}*/` },
  });
}

/**
 * Compiles `quorate/testing` to one CommonJS file and its declarations.
 * @param directory two levels below the package's root, like the source, so that the code finds the launcher
 */
export function compileFixture(directory: string): void {
  const outdir = path.resolve(directory);
  buildSync({
    absWorkingDir: root,
    entryPoints: ['cli/fixture/index.ts'],
    outdir,
    bundle: true,
    platform: 'node',
    target: 'node26',
    define: { 'import.meta.dirname': '__dirname' },
  });
  runCompiler(['--project', path.join(import.meta.dirname, 'tsconfig.fixture.json'), '--outDir', outdir, '--noCheck']);
}

function writeJson(file: string, value: object): void {
  writeFileSync(file, `${JSON.stringify(value, null, 2)}\n`);
}

function runCompiler(args: readonly string[]): void {
  const script = path.join(root, 'node_modules/typescript/bin/tsc');
  const { status, stdout, stderr, error } = spawnSync(process.execPath, [script, ...args], { encoding: 'utf8' });
  if (error !== undefined) throw error;
  if (status !== 0) throw new Error(`tsc ${args.join(' ')} exited with ${status}:\n${stdout}${stderr}`);
}

if (import.meta.main) {
  const [directory] = process.argv.slice(2);
  if (directory === undefined) {
    console.error('usage: node tools/package/compile.ts DIRECTORY');
    process.exitCode = 2;
  } else {
    await compileProduct(directory);
  }
}
