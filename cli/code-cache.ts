/**
 * V8 code caches for the large bundles, which the build creates (tools/package/write-code-caches.ts). Node's own compile
 * cache has only the top level of a file, which in a bundle is almost nothing, and the image cannot write it.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import type { Script, ScriptOptions } from 'node:vm';

const CHECKSUM_BYTES = 4;

export function cachePathOf(bundle: string): string {
  return `${bundle}.${process.arch}.code-cache`;
}

/** Makes `require` use the cache of each bundle that has one. */
export function useCodeCaches(): void {
  const { extensions } = createRequire(import.meta.url);
  const loadWithoutCache = extensions['.js'];
  extensions['.js'] = (module, filename) => {
    const hasCache = filename.startsWith(import.meta.dirname) && existsSync(cachePathOf(filename));
    if (!hasCache) return loadWithoutCache(module, filename);
    compileWithCache(filename).runInThisContext()(
      module.exports,
      createRequire(filename),
      module,
      filename,
      dirname(filename),
    );
  };
}

/** An unusable cache only costs time. */
export function compileWithCache(filename: string): Script {
  const source = readFileSync(filename);
  return compileBundle(source, { filename, cachedData: readCache(cachePathOf(filename), source) });
}

export function compileBundle(source: Buffer, options: ScriptOptions = {}): Script {
  // Every command loads this file, and few need the module.
  const vm = process.getBuiltinModule('node:vm');
  // A bundle is ASCII. Node keeps a large Latin-1 string outside V8's heap, unless it is concatenated afterward.
  const head = Buffer.from('(function (exports, require, module, __filename, __dirname) {');
  return new vm.Script(Buffer.concat([head, source, Buffer.from('\n})')]).toString('latin1'), options);
}

/** V8 verifies its version, its flags and the source's length, so it would run stale or damaged bytecode. */
export function computeChecksum(source: Buffer, bytecode: Buffer): Buffer {
  const { crc32 } = process.getBuiltinModule('node:zlib');
  const checksum = Buffer.alloc(CHECKSUM_BYTES);
  checksum.writeUInt32BE(crc32(bytecode, crc32(source, crc32(process.version))));
  return checksum;
}

/** The file has the bytecode, and then its checksum. */
function readCache(file: string, source: Buffer): Buffer | undefined {
  try {
    const cache = readFileSync(file);
    const bytecode = cache.subarray(0, -CHECKSUM_BYTES);
    return computeChecksum(source, bytecode).equals(cache.subarray(-CHECKSUM_BYTES)) ? bytecode : undefined;
  } catch {
    return undefined;
  }
}
