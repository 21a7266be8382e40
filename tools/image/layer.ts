/** One layer of the image: a compressed archive. */
import { hash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import type { ArchiveEntry } from '../archive/entries.ts';
import { tarOf } from '../archive/tar.ts';
import { type Descriptor, writeBlob } from './blobs.ts';

export type Layer = {
  readonly blob: Descriptor;
  /**
   * The hash of the uncompressed archive. A container runtime uses it to recognize layers that are already unpacked.
   */
  readonly diffId: `sha256:${string}`;
};

/** @param gzipLevel from 0 (uncompressed) to 9 (smallest) */
export async function writeLayer(
  blobs: string,
  entries: readonly ArchiveEntry[],
  modifiedAt: Date,
  gzipLevel: number,
): Promise<Layer> {
  const archive = await tarOf(entries, modifiedAt);
  const blob = writeBlob(blobs, 'application/vnd.oci.image.layer.v1.tar+gzip', gzipSync(archive, { level: gzipLevel }));
  return { blob, diffId: `sha256:${hash('sha256', archive)}` };
}
