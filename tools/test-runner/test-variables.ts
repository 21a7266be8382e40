/** Variables such as QUORATE_SEED change what a file tests. Those that locate a cluster, an engine or a browser do not. */
const TEST_VARIABLE = /^QUORATE_(?!E2E_|DOCKER_|LOCAL_KUBE$|MACHINES$|CHROMIUM$)/;
/** The shell may hold the CLI's credentials, which must not appear in a test log. */
const CREDENTIAL = /TOKEN|PASSWORD|USER/;

/** The variables that a repeated run needs, as sorted shell assignments. */
export function listTestVariables(env: NodeJS.ProcessEnv): string[] {
  return Object.keys(env)
    .filter((name) => TEST_VARIABLE.test(name) && !CREDENTIAL.test(name))
    .sort()
    .map((name) => `${name}=${quote(env[name]!)}`);
}

function quote(value: string): string {
  return /^[\w./-]*$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`;
}
