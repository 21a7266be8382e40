/** Fetches and compiles the parts of the image. Binaries for other platforms are unpacked but never run. */
import path from 'node:path';
import { defaultMirrors, unpackDebianPackages } from './debian-packages.ts';
import type { ImageParts } from './image.ts';
import { packagesOf, readPins } from './pinned-packages.ts';
import { type Platform, platforms } from './platforms.ts';
import { fetchProgramParts, type PlatformParts } from './program-parts.ts';

/**
 * @param directory the output directory, which is created
 * @param mirrors the URLs of Debian mirrors; if empty, `defaultMirrors` are used
 */
export async function fetchImageParts(
  directory: string,
  mirrors: readonly string[],
  targets: readonly Platform[] = platforms,
): Promise<ImageParts> {
  const parts = await fetchProgramParts(directory, targets);
  const addDebian = (own: PlatformParts): ImageParts['platforms'][number] => {
    const debian = path.join(directory, own.platform.npm, 'debian');
    unpackDebianPackages(packagesOf(own.platform, readPins()), debian, mirrors.length > 0 ? mirrors : defaultMirrors());
    return { ...own, debian };
  };
  return { ...parts, platforms: parts.platforms.map(addDebian) };
}
