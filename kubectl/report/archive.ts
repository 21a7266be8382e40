/** Packs files into a reproducible .tar.gz: the same files produce the same bytes. */
import { once } from 'node:events';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';

export type ReportFile = { readonly path: string; readonly content: string };

/** @param directory the top-level directory in the archive, so that unpacking does not scatter files */
export async function archive(directory: string, files: readonly ReportFile[], time: Date): Promise<Buffer> {
  const tar = pack();
  const sorted = [...files].sort((a, b) => (a.path < b.path ? -1 : 1));
  for (const { path, content } of sorted)
    tar.entry({ name: `${directory}/${path}`, mtime: time, mode: 0o644 }, content);
  tar.finalize();
  const zipped = tar.pipe(createGzip());
  const chunks: Buffer[] = [];
  zipped.on('data', (chunk: Buffer) => chunks.push(chunk));
  await once(zipped, 'end');
  return Buffer.concat(chunks);
}
