/** Bundles the program, because resolving and reading a thousand modules would take most of a member's startup time. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { type BuildResult, build, type Metafile, type Plugin } from 'esbuild';
import { packagesIn } from './bundled-packages.ts';
import { externalPackages } from './external-packages.ts';
import { trimClientNode } from './trim-client-node.ts';

const root = path.join(import.meta.dirname, '../..');

/**
 * Each of these files becomes one bundle at the same path. Bundles share no modules, so a class or a variable in one is
 * distinct from its copy in another. Within a bundle, `import()` defers evaluation but reads no file, so a running
 * member is unaffected when an upgrade replaces its bundle.
 */
export const entryPoints: readonly string[] = [
  // Sets the memory flags and enables the compile cache before it loads the commands.
  'cli/main.ts',
  'cli/program.ts',
  // The large commands are separate, so that the other commands do not read their code.
  'cli/commands/backup.ts',
  'cli/commands/cert.ts',
  'cli/commands/follow.ts',
  'cli/commands/import.ts',
  'cli/commands/node.ts',
  'cli/commands/operator.ts',
  'cli/commands/revert.ts',
  'cli/commands/rewind.ts',
  'cli/commands/snapshot.ts',
  'cli/commands/up.ts',
  'cli/etcd/run.ts',
  'kubectl/main.ts',
  'node/etcd/services/auth/bcrypt-thread.ts',
];

/** @returns the directories of the bundled packages, relative to the repository root */
export async function bundleProgram(directory: string): Promise<readonly string[]> {
  const inputs = await Promise.all(entryPoints.map((entryPoint) => writeBundle(entryPoint, directory)));
  return packagesIn(inputs.flat());
}

/** @returns the sources of each bundle, by its path in the compiled program */
export async function listBundledFiles(): Promise<Map<string, readonly string[]>> {
  const list = async (entryPoint: string): Promise<[string, string[]]> => {
    const { metafile } = await buildBundle(entryPoint);
    return [compiledName(entryPoint), Object.keys(metafile.inputs)];
  };
  return new Map(await Promise.all(entryPoints.map(list)));
}

/** @returns the bundled files */
async function writeBundle(entryPoint: string, directory: string): Promise<readonly string[]> {
  const { outputFiles, metafile } = await buildBundle(entryPoint);
  assertNoZodTranslations(entryPoint, metafile);
  const file = path.join(directory, compiledName(entryPoint));
  await mkdir(path.dirname(file), { recursive: true });
  await writeFile(file, toAscii(outputFiles[0]!.text));
  return Object.keys(metafile.inputs);
}

function buildBundle(entryPoint: string): Promise<BuildResult<{ write: false; metafile: true }>> {
  // The output is not minified, so that stack traces name the functions and point to readable lines.
  return build({
    absWorkingDir: root,
    entryPoints: [entryPoint],
    bundle: true,
    write: false,
    metafile: true,
    // The lock file names packages by their path in the tree, also if `node_modules` is a link.
    preserveSymlinks: true,
    platform: 'node',
    target: 'node26',
    // An ES module would load every external package and built-in module up front.
    format: 'cjs',
    supported: { 'dynamic-import': false },
    external: [...externalPackages],
    plugins: [keepLayout(entryPoint), omitBodyParser, trimClientNode],
    legalComments: 'none',
    logLevel: 'error',
    logOverride: { 'empty-import-meta': 'error' },
  });
}

/** The named import `z` defeats tree shaking, and adds 600 KB that each start would load. */
function assertNoZodTranslations(entryPoint: string, { outputs }: Metafile): void {
  const modules = Object.values(outputs).flatMap(({ inputs }) => Object.entries(inputs));
  if (modules.some(([name, { bytesInOutput }]) => name.endsWith('zod/v4/locales/fr.js') && bytesInOutput > 0))
    throw new Error(`the bundle of ${entryPoint} includes all of zod: replace "import { z }" with "import * as z"`);
}

/** Lets a bundle find other bundles and assets at the same relative paths as in the source tree. */
function keepLayout(entryPoint: string): Plugin {
  const others = new Set(entryPoints.filter((file) => file !== entryPoint).map((file) => path.join(root, file)));
  const fromBundle = (source: string): string =>
    `./${compiledName(path.relative(path.join(root, entryPoint, '..'), source)).replaceAll(path.sep, '/')}`;
  return {
    name: 'keep-layout',
    setup(bundler) {
      bundler.onResolve({ filter: /\.ts$/ }, ({ resolveDir, path: specifier }) => {
        const source = path.resolve(resolveDir, specifier);
        return others.has(source) ? { path: fromBundle(source), external: true } : undefined;
      });
      bundler.onLoad({ filter: /\.ts$/ }, async ({ path: source }) => {
        const filename = `process.getBuiltinModule('node:path').join(__dirname, '${fromBundle(source)}')`;
        const contents = (await readFile(source, 'utf8'))
          .replaceAll('import.meta.filename', filename)
          .replaceAll('import.meta.dirname', `process.getBuiltinModule('node:path').dirname(${filename})`)
          .replaceAll('import.meta.url', `process.getBuiltinModule('node:url').pathToFileURL(${filename}).href`);
        return { contents, loader: 'ts' };
      });
    },
  };
}

/**
 * Express loads body-parser only to export `express.json` and its siblings. The HTTP API reads request bodies itself,
 * and the package would add 700 KB, mostly character sets.
 */
const omitBodyParser: Plugin = {
  name: 'omit-body-parser',
  setup(bundler) {
    bundler.onLoad({ filter: /body-parser[/\\]index\.js$/ }, () => ({ contents: 'module.exports = {};' }));
  },
};

function compiledName(source: string): string {
  return source.replace(/\.ts$/, '.js');
}

/**
 * Escapes the characters that esbuild leaves in comments and regular expressions. A single one makes V8 store the whole
 * source with two bytes per character.
 */
function toAscii(code: string): string {
  return code.replace(/[\u0080-\uffff]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}
