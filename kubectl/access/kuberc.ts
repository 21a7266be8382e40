/** The credential plugin policy in kubectl's preferences file (kuberc). kubectl does not enforce it for its plugins. */
import { accessSync, constants, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parseAllDocuments } from 'yaml';
import type { PluginPolicy } from '../../operator/kube/exec-credential.ts';
import { documentText } from '../../platform/text/utf8.ts';

type Preference = {
  readonly kind?: string;
  readonly credentialPluginPolicy?: string;
  /** `name` is the field's name in kubectl 1.35. */
  readonly credentialPluginAllowlist?: readonly { readonly command?: string; readonly name?: string }[];
};

/** The file is read only if the kubeconfig needs a plugin. An invalid policy allows none. */
export function kubercPolicy(env: NodeJS.ProcessEnv): PluginPolicy {
  return (program) => {
    const file = env['KUBERC'] || path.join(env['HOME'] ?? '/', '.kube', 'kuberc');
    if (file === 'off' || (!env['KUBERC'] && !existsSync(file))) return program;
    const { credentialPluginPolicy: policy, credentialPluginAllowlist: allowlist } = readPreference(file);
    if ((!policy || policy === 'AllowAll') && !allowlist) return program;
    // Return the path that was checked, because the kubeconfig can give the plugin another PATH.
    const found = executableOf(program, env);
    const entries = policy === 'Allowlist' && Array.isArray(allowlist) ? allowlist : [];
    const allowed = entries.map((entry) => executableOf(String(entry?.command ?? entry?.name), env));
    if (found !== null && allowed.includes(found)) return found;
    throw new Error(
      `kubeconfig: exec plugin ${program} is ${found === null ? 'not installed, or ' : ''}not allowed by ${file}: ` +
        'set credentialPluginPolicy to Allowlist, and add the plugin to credentialPluginAllowlist',
    );
  };
}

function readPreference(file: string): Preference {
  try {
    const documents = parseAllDocuments(documentText(readFileSync(file), 'it')).map((document) => {
      const [error] = document.errors;
      if (error !== undefined) throw error;
      return document.toJS() as Preference | null;
    });
    return documents.find((document) => document?.kind === 'Preference') ?? {};
  } catch (error) {
    throw new Error(`kuberc ${file}: ${(error as Error).message}`, { cause: error });
  }
}

/** The absolute path of the file that a shell would run; null if there is none. */
function executableOf(command: string, env: NodeJS.ProcessEnv): string | null {
  const directories = /[/\\]/.test(command) ? ['.'] : (env['PATH'] ?? '').split(path.delimiter);
  return directories.map((directory) => path.resolve(directory, command)).find(isExecutable) ?? null;
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
