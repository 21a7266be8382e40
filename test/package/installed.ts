/** An empty project outside the checkout, for installing packages with npm as a user would. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';

const runFile = promisify(execFile);

/** The oldest Node.js that the `engines` of `quorate` allows. */
export const OLDEST_NODE = '26.15.0';
/** The oldest Node.js that the `engines` of `quorate-client` allows. */
export const OLDEST_CLIENT_NODE = '26.0.0';

export class Project implements AsyncDisposable {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  static async create(): Promise<Project> {
    const project = new Project(await mkdtemp(path.join(tmpdir(), 'quorate-package-')));
    await project.write('package.json', '{ "private": true }');
    return project;
  }

  path(name: string): string {
    return path.join(this.directory, name);
  }

  write(name: string, content: string): Promise<void> {
    return writeFile(this.path(name), content);
  }

  /** Installs packages, preferring npm's cache from earlier runs. */
  async install(...packages: readonly string[]): Promise<void> {
    await this.run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', ...packages]);
  }

  /** Runs a command and returns its output. @throws {Error} with its standard error if it fails */
  async run(command: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): Promise<string> {
    const { stdout } = await runFile(command, [...args], { cwd: this.directory, env: { ...process.env, ...env } });
    return stdout;
  }

  /** Type-checks files under strict options. */
  async compile(files: readonly string[], options: object): Promise<void> {
    const strict = {
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      skipLibCheck: false,
    };
    const compilerOptions = { ...strict, target: 'es2023', noEmit: true, ...options };
    await this.write('tsconfig.json', JSON.stringify({ compilerOptions, files }));
    const compiler = path.join(import.meta.dirname, '../../node_modules/typescript/bin/tsc');
    await this.run(process.execPath, [compiler, '--project', '.']).catch((error: { stdout: string }) => {
      assert.fail(error.stdout);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.directory, { recursive: true, force: true, maxRetries: 3 });
  }
}
