/** Prepares the directories in which test files run: the checkout, or a copy that has only a group's inputs. */
import { spawn } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, mkdtempSync, realpathSync, symlinkSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { listBundledFiles } from '../package/bundle.ts';
import { installTemporaryProgram } from '../package/install-program.ts';
import { type Group, groupOf } from './groups.ts';
import { type Inputs, listCheckout, listFiles } from './inputs.ts';
import { bundleVariables } from './programs-under-test.ts';
import type { TestFile } from './suites.ts';

const NODE_MODULES = path.join(import.meta.dirname, '../../node_modules');

export type Workspace = { readonly root: string; readonly variables: NodeJS.ProcessEnv };

/** The compiled program, and the sources of each of its bundles. */
type Program = { readonly directory: string; readonly sources: ReadonlyMap<string, readonly string[]> };

type Tree = { readonly root: string; readonly bundleDirectory: string | null };

/**
 * Builds the program if a file starts it. Every run builds into its own directory, so a bundle cannot be stale.
 * @param inputs null to run every file in the checkout
 * @returns a function that finds the workspace of each of the files
 */
export async function prepareWorkspaces(
  files: readonly TestFile[],
  inputs: Inputs | null,
): Promise<(file: TestFile) => Workspace> {
  const bundleDirectory = files.some(usesBundle) ? path.join(installTemporaryProgram(), '../..') : null;
  const checkout: Tree = { root: process.cwd(), bundleDirectory };
  const copies = new Map<Group | null, Tree>();
  if (inputs !== null) {
    const program = bundleDirectory === null ? null : { directory: bundleDirectory, sources: await listBundledFiles() };
    const parent = makeTemporaryDirectory();
    for (const group of new Set(files.map(groupOf))) {
      if (group === null || group.irrelevant.length === 0) continue;
      copies.set(
        group,
        copyTree(path.join(parent, group.name), program, (file) => inputs.isInput(file, group)),
      );
    }
  }
  return (file) => {
    const copy = copies.get(groupOf(file));
    const { root, bundleDirectory } = copy ?? checkout;
    // Cached code contains its file's path, so a shared cache would put another tree into the stack traces.
    const cache = copy === undefined ? {} : { NODE_COMPILE_CACHE: path.join(root, '../compiled') };
    return { root, variables: { ...cache, ...bundleVariables(usesBundle(file) ? bundleDirectory : null, copy?.root) } };
  };
}

/** The core suite starts the sources, as `npm start` does. Bundles save the other suites a third of their CPU time. */
function usesBundle(file: TestFile): boolean {
  return file.suite !== 'core' && file.path.startsWith('test/');
}

/** The directory is removed after this process exits. */
function makeTemporaryDirectory(): string {
  const directory = realpathSync(mkdtempSync(path.join(os.tmpdir(), 'quorate-groups-')));
  // Some disks need minutes to delete so many files.
  process.once('exit', () => spawn('rm', ['-rf', directory], { detached: true, stdio: 'ignore' }).unref());
  // Some tests start programs as another user.
  chmodSync(directory, 0o755);
  return directory;
}

/** The copy lacks each bundle that contains an irrelevant file. */
function copyTree(directory: string, program: Program | null, isInput: (file: string) => boolean): Tree {
  const root = path.join(directory, 'tree');
  copyFiles('.', root, listCheckout(), isInput);
  symlinkSync(path.resolve('.git'), path.join(root, '.git'));
  symlinkSync(NODE_MODULES, path.join(root, 'node_modules'));
  if (program === null) return { root, bundleDirectory: null };

  const bundleDirectory = path.join(directory, 'program/dist');
  const isBuiltFromInputs = (file: string): boolean =>
    (program.sources.get(file) ?? [file]).every((source) => source.startsWith('node_modules/') || isInput(source));
  copyFiles(program.directory, bundleDirectory, listFiles(program.directory), isBuiltFromInputs);
  symlinkSync(NODE_MODULES, path.join(directory, 'program/node_modules'));
  return { root, bundleDirectory };
}

/**
 * Each unwanted file becomes a link to itself, so that reading it fails with ELOOP. If it were missing, a test that
 * reads all files of a directory would pass without them.
 */
function copyFiles(from: string, to: string, files: readonly string[], isWanted: (file: string) => boolean): void {
  for (const file of files) {
    const target = path.join(to, file);
    mkdirSync(path.dirname(target), { recursive: true });
    if (isWanted(file)) cpSync(path.join(from, file), target, { verbatimSymlinks: true });
    else symlinkSync(path.basename(file), target);
  }
}
