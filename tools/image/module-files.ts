/** Selects the files in `node_modules` that the program needs at run time. */

/** @param file the path of a file or directory, relative to `node_modules` */
export function isModuleFileWanted(file: string, arch: string): boolean {
  const build = /^rocksdb-native\/prebuilds\/([^/]+)/.exec(file)?.[1];
  if (build !== undefined && build !== `linux-${arch}`) return false;
  // Skip npm's own files.
  if (/^(?:\.bin|\.package-lock\.json)(?:\/|$)/.test(file)) return false;
  return /(?:^|\/)licen[cs]e[^/]*$/i.test(file) || !/\.(?:d\.[cm]?ts|map|bare|md|cc)$/.test(file);
}
