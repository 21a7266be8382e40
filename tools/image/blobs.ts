/** The blobs of an OCI image layout: files named after the SHA-256 of their content. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import path from 'node:path';

/** A reference from one blob to another: https://github.com/opencontainers/image-spec/blob/main/descriptor.md */
export type Descriptor = {
  readonly mediaType: string;
  readonly digest: `sha256:${string}`;
  readonly size: number;
  readonly platform?: { readonly architecture: string; readonly os: string };
  readonly annotations?: Readonly<Record<string, string>>;
};

export function writeBlob(directory: string, mediaType: string, content: Buffer): Descriptor {
  const hash = createHash('sha256').update(content).digest('hex');
  writeFileSync(path.join(directory, hash), content);
  return { mediaType, digest: `sha256:${hash}`, size: content.length };
}

/** The path of a blob in an image layout. */
export function blobPath({ digest }: Descriptor): string {
  return `blobs/${digest.replace(':', '/')}`;
}

export function writeJsonBlob(directory: string, mediaType: string, content: object): Descriptor {
  return writeBlob(directory, mediaType, Buffer.from(JSON.stringify(content)));
}
