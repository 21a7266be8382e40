/** Explains why RocksDB's prebuilt binding does not load. The library's own error hides the loader's message. */
import { UserError } from '../platform/text/user-error.ts';

const REMEDIES: readonly (readonly [cause: RegExp, remedy: string])[] = [
  [/libatomic/, 'Install the package libatomic1 (libatomic on Fedora and RHEL)'],
  [/GLIBC_/, 'It requires glibc 2.34 or later. Upgrade the system, or use the container image'],
  [
    /GLIBCXX_|CXXABI_/,
    'It requires the libstdc++ of GCC 12 or later. Use the container image, or run ' +
      "'micromamba create -p DIR -c conda-forge libstdcxx' and set LD_LIBRARY_PATH=DIR/lib",
  ],
];

/** Returns null for any other error. */
export function explainBindingError(error: unknown): UserError | null {
  if (!(error instanceof Error)) return null;
  const { code, cause } = error as NodeJS.ErrnoException;
  if (code === 'ADDON_NOT_FOUND') {
    return new UserError(
      'cannot load RocksDB: rocksdb-native has no build for this system. On Linux, it requires glibc, which Alpine ' +
        'lacks, and x64 or arm64. Use the container image, or reinstall Quorate if the system is supported',
    );
  }
  if (code !== 'CANNOT_LOAD' || !(cause instanceof Error)) return null;
  const remedy = REMEDIES.find(([pattern]) => pattern.test(cause.message))?.[1];
  return new UserError(
    `cannot load RocksDB: ${cause.message}. ${remedy ?? 'Reinstall Quorate (in a checkout: npm ci)'}`,
  );
}
