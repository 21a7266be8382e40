/** Fetches and compiles the parts of the image. Binaries for other platforms are unpacked but never run. */
import path from 'node:path';
import { compileProduct } from '../package/compile.ts';
import { isPinnedNode } from '../package/node-binary.ts';
import { defaultMirrors, unpackDebianPackages } from './debian-packages.ts';
import type { ImageParts } from './image.ts';
import { fetchNode, installModules, pinnedNodeVersion } from './npm-packages.ts';
import { packagesOf, readPins } from './pinned-packages.ts';
import { type Platform, platforms } from './platforms.ts';

/**
 * @param directory the output directory, which is created
 * @param mirrors the URLs of Debian mirrors; if empty, `defaultMirrors` are used
 */
export async function fetchImageParts(
  directory: string,
  mirrors: readonly string[],
  targets: readonly Platform[] = platforms,
): Promise<ImageParts> {
  const program = path.join(directory, 'program');
  await compileProduct(program, { hasCodeCaches: isPinnedNode(process) });
  const modules = installModules(path.join(directory, 'modules'));
  const fetchOwn = (platform: Platform): ImageParts['platforms'][number] => {
    const own = path.join(directory, platform.npm);
    const debian = path.join(own, 'debian');
    unpackDebianPackages(packagesOf(platform, readPins()), debian, mirrors.length > 0 ? mirrors : defaultMirrors());
    return { platform, debian, node: fetchNode(platform, own) };
  };
  return { program, modules, nodeVersion: pinnedNodeVersion(), platforms: targets.map(fetchOwn) };
}
