/**
 * The environment for a child process that must not inherit the user's variables. It keeps the library path, which
 * an older system needs for RocksDB.
 */
export function minimalEnvironment(variables: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const { PATH, LD_LIBRARY_PATH } = process.env;
  return { PATH, LD_LIBRARY_PATH, ...variables };
}
