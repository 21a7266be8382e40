/**
 * The environment for a child process that must not inherit the user's variables. It keeps the launcher's library path,
 * without which Node.js does not start on a system that lacks libatomic.
 */
export function minimalEnvironment(variables: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const { PATH, LD_LIBRARY_PATH } = process.env;
  return { PATH, LD_LIBRARY_PATH, ...variables };
}
