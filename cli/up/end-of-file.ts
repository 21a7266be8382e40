import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

/** Reads the end of a file as text. The whole log of a long-running member may exceed the maximum string length. */
export function endOfFile(path: string, bytes: number): string {
  const file = openSync(path, 'r');
  try {
    const end = Buffer.alloc(bytes);
    const from = Math.max(0, fstatSync(file).size - bytes);
    return end.toString('utf8', 0, readSync(file, end, 0, bytes, from));
  } finally {
    closeSync(file);
  }
}
