/**
 * Builds zip archives as Go's archive/zip does for k3s: the local header has no sizes, and a data descriptor follows
 * the data.
 */
import { crc32, deflateRawSync } from 'node:zlib';

type ZipOptions = { readonly method?: number; readonly isZip64?: boolean };

const DEFLATED = 8;
const HAS_DESCRIPTOR = 8;
const IN_ZIP64 = 0xffff_ffff;

export function zipOf(
  files: Readonly<Record<string, Buffer>>,
  { method = DEFLATED, isZip64 = false }: ZipOptions = {},
): Buffer {
  let entries = Buffer.alloc(0);
  let directory = Buffer.alloc(0);
  for (const [text, content] of Object.entries(files)) {
    const name = Buffer.from(text);
    const data = method === DEFLATED ? deflateRawSync(content) : content;
    const common = le(2, 20, HAS_DESCRIPTOR, method, 0, 0);
    const sizes = le(4, crc32(content), ...(isZip64 ? [IN_ZIP64, IN_ZIP64] : [data.length, content.length]));
    const extra = isZip64 ? join(le(2, 1, 24), le(8, content.length, data.length, entries.length)) : join();
    const place = join(le(2, name.length, extra.length, 0, 0, 0), le(4, 0, isZip64 ? IN_ZIP64 : entries.length));
    directory = join(directory, le(4, 0x0201_4b50), le(2, 20), common, sizes, place, name, extra);
    const local = join(le(4, 0x0403_4b50), common, le(4, 0, 0, 0), le(2, name.length, 0), name);
    entries = join(entries, local, data, le(4, 0x0807_4b50), sizes);
  }
  const count = Object.keys(files).length;
  const extent = [directory.length, entries.length];
  const end64 = join(le(4, 0x0606_4b50), le(8, 44), le(2, 45, 45), le(4, 0, 0), le(8, count, count, ...extent));
  const locator = join(le(4, 0x0706_4b50, 0), le(8, entries.length + directory.length), le(4, 1));
  const end = join(
    le(4, 0x0605_4b50),
    le(2, 0, 0, count, count),
    le(4, ...(isZip64 ? [IN_ZIP64, IN_ZIP64] : extent)),
    le(2, 0),
  );
  return join(entries, directory, ...(isZip64 ? [end64, locator] : []), end);
}

function join(...parts: Buffer[]): Buffer<ArrayBuffer> {
  return Buffer.concat(parts);
}

/** Little-endian integers of `width` bytes each. */
function le(width: number, ...values: number[]): Buffer {
  const bytes = Buffer.alloc(width * values.length);
  for (const [n, value] of values.entries()) bytes.writeUIntLE(value, n * width, Math.min(width, 6));
  return bytes;
}
