/** Locates the only file in a zip archive. */
import { callbackify } from 'node:util';
import { type Entry, fromRandomAccessReaderPromise, RandomAccessReader } from 'yauzl';
import type { DiskFile } from '../../data-directory/disk.ts';
import { SnapshotDamaged } from '../../data-directory/errors.ts';

export type ZipEntry = {
  /** Offset and size of the entry's data in the archive. */
  readonly start: number;
  readonly sizeBytes: number;
  readonly isDeflated: boolean;
};

const DEFLATED = 8;

/** @throws SnapshotDamaged with a message that does not name the archive */
export async function onlyZipEntry(archive: DiskFile): Promise<ZipEntry> {
  try {
    // The names are never used as paths, so they need no decoding or validation.
    const options = { autoClose: false, decodeStrings: false };
    const zip = await fromRandomAccessReaderPromise(readerOf(archive), await archive.size(), options);
    let file: Entry | undefined;
    let count = 0;
    for await (const entry of zip.eachEntry()) {
      // The macOS archiver adds a metadata entry for each file.
      if (/\/$|^__MACOSX\//.test(entry.fileNameRaw.toString())) continue;
      file = entry;
      count += 1;
    }
    if (file === undefined || count > 1) throw unsupported(`holds ${count} files instead of one`);
    if (file.isEncrypted()) throw unsupported('is encrypted');
    if (!file.canDecodeFileData()) throw unsupported(`uses compression method ${file.compressionMethod}`);
    if (file.compressedSize === 0) throw damaged();
    const { fileDataStart } = await zip.readLocalFileHeaderPromise(file, { minimal: true });
    return { start: fileDataStart, sizeBytes: file.compressedSize, isDeflated: file.compressionMethod === DEFLATED };
  } catch (error) {
    const isIoError = (error as NodeJS.ErrnoException).syscall !== undefined;
    throw isIoError || error instanceof SnapshotDamaged ? error : damaged();
  }
}

/** Turns an offset that no file can have, which a damaged zip64 field yields, into an ordinary read error. */
function readerOf(archive: DiskFile): RandomAccessReader {
  const read = async (target: Buffer, offset: number, length: number, position: number): Promise<number> => {
    if (!Number.isSafeInteger(position)) throw damaged();
    return (await archive.read(position, length)).copy(target, offset);
  };
  return new (class extends RandomAccessReader {
    override read = callbackify(read);
  })();
}

function unsupported(problem: string): SnapshotDamaged {
  return new SnapshotDamaged(`it ${problem}. Extract the snapshot and use that file`);
}

function damaged(): SnapshotDamaged {
  return new SnapshotDamaged('it is truncated or damaged. Copy it again');
}
