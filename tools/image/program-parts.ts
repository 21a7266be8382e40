/** The parts that the image and the Debian package share: the compiled program, its modules and Node. */
import path from 'node:path';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { compileProduct } from '../package/compile.ts';
import { canRunShippedNode, fetchShippedNode, SHIPPED_NODE_VERSION } from '../package/shipped-node.ts';
import { isForeignCodeCache } from '../package/write-code-caches.ts';
import { isModuleFileWanted } from './module-files.ts';
import { installModules } from './npm-packages.ts';
import type { Platform } from './platforms.ts';

/** The paths of a platform's Node binary and of its license. */
export type PlatformParts = { readonly platform: Platform; readonly node: string; readonly nodeLicense: string };

export type ProgramParts<Own extends PlatformParts = PlatformParts> = {
  /** The compiled program. */
  readonly program: string;
  /** The program's `node_modules`, for all platforms. */
  readonly modules: string;
  readonly nodeVersion: string;
  readonly platforms: readonly Own[];
};

/** @param directory the output directory, which is created */
export async function fetchProgramParts(directory: string, targets: readonly Platform[]): Promise<ProgramParts> {
  const platforms = targets.map((platform): PlatformParts => {
    const { program: node, license: nodeLicense } = fetchShippedNode(platform.npm, directory);
    return { platform, node, nodeLicense };
  });
  const program = path.join(directory, 'program');
  await compileProduct(program, platforms.find(({ platform }) => canRunShippedNode(platform.npm))?.node ?? null);
  const modules = installModules(path.join(directory, 'modules'));
  return { program, modules, nodeVersion: SHIPPED_NODE_VERSION, platforms };
}

/** @param home the program's directory in the archive */
export function programFiles({ program }: ProgramParts, { npm }: Platform, home: string): readonly ArchiveEntry[] {
  return filesBelow(program, home, (file) => !isForeignCodeCache(file, npm));
}

/** @param home the program's directory in the archive */
export function moduleFiles({ modules }: ProgramParts, { npm }: Platform, home: string): readonly ArchiveEntry[] {
  return filesBelow(modules, `${home}/node_modules`, (file) => isModuleFileWanted(file, npm));
}
