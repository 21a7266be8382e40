/**
 * Builds the image for members and the operator as one multi-platform archive. All platforms are assembled by the same
 * code.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { type ArchiveEntry, filesBelow } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import type { Descriptor } from './blobs.ts';
import { type ImageConfig, imageConfig } from './image-config.ts';
import { writeLayer } from './layer.ts';
import { type ImageMetadata, layoutFiles, type PlatformImage, writeIndex, writeManifest } from './oci-layout.ts';
import { moduleFiles, type PlatformParts, type ProgramParts, programFiles } from './program-parts.ts';
import { systemFiles } from './system-files.ts';

/** The directories and files of the image. `debian` is the directory with a platform's unpacked Debian packages. */
export type ImageParts = ProgramParts<PlatformParts & { readonly debian: string }>;

/** What distinguishes one published image from another. */
export type ImageVariant = {
  /** Follows the version in the tag and in file names. */
  readonly suffix: string;
  readonly config: ImageConfig;
  /** @param work a scratch directory, which may not exist yet */
  readonly extraLayers: (own: ImageParts['platforms'][number], work: string) => readonly (readonly ArchiveEntry[])[];
};

export const defaultVariant: ImageVariant = { suffix: '', config: imageConfig, extraLayers: () => [] };

const BLOBS = 'blobs/sha256';

/**
 * @param archive the file to write
 * @param work an empty scratch directory
 * @param gzipLevel from 0 (uncompressed) to 9 (smallest)
 * @returns the digest of the image in a registry
 */
export async function writeImage(
  archive: string,
  work: string,
  parts: ImageParts,
  variant: ImageVariant,
  metadata: ImageMetadata,
  gzipLevel = 6,
): Promise<Descriptor['digest']> {
  const blobs = path.join(work, BLOBS);
  mkdirSync(blobs, { recursive: true });
  const images = [];
  for (const own of parts.platforms) images.push(await writePlatform(work, parts, own, variant, metadata, gzipLevel));
  const index = writeIndex(blobs, images);
  const tag = `${metadata.version}${variant.suffix}`;
  const texts = Object.entries(layoutFiles(index, images, metadata.repository, tag)).map(([name, text]) => ({
    path: name,
    content: { text },
  }));
  const entries = [...texts, ...filesBelow(path.join(work, 'blobs'), 'blobs')];
  writeFileSync(archive, await tarOf(entries, metadata.createdAt));
  return index.digest;
}

async function writePlatform(
  work: string,
  parts: ImageParts,
  own: ImageParts['platforms'][number],
  variant: ImageVariant,
  metadata: ImageMetadata,
  gzipLevel: number,
): Promise<PlatformImage> {
  const { platform } = own;
  // The files that change least come first, in their own layer. A Kubernetes node that has the previous release then
  // pulls only the other layers.
  const layers = [
    systemFiles(platform, { ...own, modules: parts.modules }),
    moduleFiles(parts, platform, 'app'),
    programFiles(parts, platform, 'app'),
    ...variant.extraLayers(own, path.join(work, platform.npm)),
  ];
  const blobs = path.join(work, BLOBS);
  const written = [];
  for (const entries of layers) written.push(await writeLayer(blobs, entries, metadata.createdAt, gzipLevel));
  return writeManifest(blobs, platform, written, variant.config, metadata);
}
