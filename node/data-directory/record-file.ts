/**
 * A small record in its own file, replaced atomically. It is human-readable JSON after a header line with the format,
 * length and CRC.
 */
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Disk } from './disk.ts';
import { DataDamaged, NewerFormat } from './errors.ts';

const FIRST_LINE = /^quorate record, format (\d{1,6}), /;

export function encodeRecord(value: unknown, format: number): Buffer {
  const body = `${JSON.stringify(value, null, 2)}\n`;
  return Buffer.from(firstLine(body, format) + body);
}

/**
 * @param file the file name, for errors
 * @throws DataDamaged
 * @throws NewerFormat
 */
export function decodeRecord(file: string, bytes: Buffer, format: number): unknown {
  const text = bytes.toString();
  const found = FIRST_LINE.exec(text)?.[1];
  const body = text.slice(text.indexOf('\n') + 1);
  if (found === undefined || !bytes.equals(Buffer.from(firstLine(body, Number(found)) + body))) {
    throw new DataDamaged(file, 0, 'the record does not match its checksum');
  }
  if (Number(found) > format) throw new NewerFormat(file, Number(found), format);
  return JSON.parse(body);
}

/** Writes the record, which is durable when this resolves. */
export async function writeRecordFile(disk: Disk, directory: string, name: string, bytes: Buffer): Promise<void> {
  const temporary = join(directory, temporaryName(name));
  const file = await disk.open(temporary, 'create').catch(async (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
    await disk.remove(temporary);
    return disk.open(temporary, 'create');
  });
  try {
    await file.write([bytes], 0);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, join(directory, name));
  await disk.syncDirectory(directory);
}

/** The temporary file that a crash in `writeRecordFile` can leave. The next write of the same record replaces it. */
export function temporaryName(name: string): string {
  return `${name}.new`;
}

/** Returns null if the file does not exist. */
export async function readWholeFile(disk: Disk, path: string): Promise<Buffer | null> {
  let file: Awaited<ReturnType<Disk['open']>>;
  try {
    file = await disk.open(path, 'read');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
    throw error;
  }
  try {
    return await file.read(0, await file.size());
  } finally {
    await file.close();
  }
}

function firstLine(body: string, format: number): string {
  const crc = crc32(body, crc32(String(format)));
  return `quorate record, format ${format}, ${Buffer.byteLength(body)} bytes, crc32 ${crc.toString(16).padStart(8, '0')}\n`;
}
