/** Runs each command in its own Bash process, and preserves variables and functions between commands. */
import { execFile } from 'node:child_process';

export type ShellOptions = {
  readonly cwd: string;
  readonly env: NodeJS.ProcessEnv;
  readonly timeoutMs: number;
  /** The file that stores variables and functions between commands. */
  readonly variables: string;
  /** A command that runs its arguments, such as in another network namespace. */
  readonly wrapper?: readonly string[];
};

export class Shell {
  readonly #options: ShellOptions;

  constructor(options: ShellOptions) {
    this.#options = options;
  }

  /** Runs a line, and returns its standard output. */
  run(line: string): Promise<string> {
    const { cwd, env, timeoutMs, variables, wrapper = [] } = this.#options;
    const script = `set -euo pipefail; touch ${variables}; source ${variables}; set -a; ${line}\n{ export -p; declare -f; } >${variables}`;
    return new Promise((resolve, reject) => {
      const options = { cwd, env, timeout: timeoutMs, maxBuffer: 64 << 20 };
      const [program, ...args] = [...wrapper, 'bash', '-c', script];
      execFile(program!, args, options, (error, stdout, stderr) => {
        if (error === null) resolve(stdout);
        else reject(new Error(`$ ${line}\n${stdout}${stderr}${error.killed === true ? 'it did not end' : ''}`));
      });
    });
  }
}
