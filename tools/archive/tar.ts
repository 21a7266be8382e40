/** Creates reproducible tar archives: the same entries and time produce the same bytes on any machine. */
import { createReadStream, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { type Pack, pack } from 'tar-stream';
import { type ArchiveEntry, completed } from './entries.ts';

/** @param modifiedAt the modification time of every entry, with one-second precision */
export function tarOf(entries: readonly ArchiveEntry[], modifiedAt: Date): AsyncIterable<Uint8Array> {
  const archive = pack();
  writeEntries(archive, completed(entries), modifiedAt).then(
    () => archive.finalize(),
    (error: Error) => archive.destroy(error),
  );
  return archive as AsyncIterable<Uint8Array>;
}

async function writeEntries(archive: Pack, entries: readonly ArchiveEntry[], mtime: Date): Promise<void> {
  for (const { path: name, content, mode, owner = 0 } of entries) {
    const header = { name, mtime, uid: owner, gid: owner };
    if (content === 'Folder') {
      archive.entry({ ...header, type: 'directory', mode: mode ?? 0o755 });
    } else if ('linkTo' in content) {
      archive.entry({ ...header, type: 'symlink', linkname: content.linkTo, mode: 0o777 });
    } else if ('copyOf' in content) {
      const size = statSync(content.copyOf).size;
      await pipeline(createReadStream(content.copyOf), archive.entry({ ...header, mode: mode ?? 0o644, size }));
    } else {
      archive.entry({ ...header, mode: mode ?? 0o644 }, 'text' in content ? content.text : content.bytes);
    }
  }
}
