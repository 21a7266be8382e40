/** Creates reproducible tar archives: the same entries and time produce the same bytes on any machine. */
import { readFileSync } from 'node:fs';
import { pack } from 'tar-stream';
import { type ArchiveEntry, completed } from './entries.ts';

/**
 * Builds the archive in memory. File and zlib streams would wait for the thread pool thousands of times per archive.
 * @param modifiedAt the modification time of every entry, with one-second precision
 */
export async function tarOf(entries: readonly ArchiveEntry[], modifiedAt: Date): Promise<Buffer> {
  const archive = pack();
  for (const { path: name, content, mode, owner = 0 } of completed(entries)) {
    const header = { name, mtime: modifiedAt, uid: owner, gid: owner };
    if (content === 'Folder') {
      archive.entry({ ...header, type: 'directory', mode: mode ?? 0o755 });
    } else if ('linkTo' in content) {
      archive.entry({ ...header, type: 'symlink', linkname: content.linkTo, mode: 0o777 });
    } else if ('copyOf' in content) {
      archive.entry({ ...header, mode: mode ?? 0o644 }, readFileSync(content.copyOf));
    } else {
      archive.entry({ ...header, mode: mode ?? 0o644 }, 'text' in content ? content.text : content.bytes);
    }
  }
  archive.finalize();
  return Buffer.concat(await Array.fromAsync(archive as AsyncIterable<Uint8Array>));
}
