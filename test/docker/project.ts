/** Runs the manual's Docker commands under a unique name and on free ports, and removes everything with that name. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { assertPrints, type Line } from '../docs/console-lines.ts';
import { Shell } from '../docs/shell.ts';
import { freePorts } from '../harness/free-ports.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { docker, type Image, removeAllNamed, uniqueName } from './engine.ts';

const HOST_PORTS = ['2379', '2381', '2383', '12379'];
const HOST_ADDRESS = new RegExp(`(127\\.0\\.0\\.1|localhost):(${HOST_PORTS.join('|')})\\b`, 'g');
const COMMAND_TIMEOUT_MS = 300_000;

export class Project {
  readonly name: string = uniqueName();
  readonly directory: string;
  readonly #firstPort: number;
  readonly #shell: Shell;

  /** Every image of the manual stands for this image. */
  static async create(t: TestContext, image: Image): Promise<Project> {
    const project = new Project(createTestDirectory(t), await freePorts(HOST_PORTS.length));
    t.after(() => removeAllNamed(project.name));
    for (const tag of ['dev', 'next', 'etcd']) await docker('tag', image.name, `localhost/${project.name}:${tag}`);
    return project;
  }

  private constructor(directory: string, firstPort: number) {
    this.directory = directory;
    this.#firstPort = firstPort;
    this.#shell = new Shell({
      cwd: directory,
      env: { ...process.env, COMPOSE_PROJECT_NAME: this.name },
      timeoutMs: COMMAND_TIMEOUT_MS,
      variables: path.join(directory, 'variables'),
      wrapper: ['bash', '-c', `exec ${process.env['QUORATE_DOCKER_WRAPPER'] ?? ''} "$@"`, 'bash'],
    });
  }

  /** Replaces the manual's names, images and host ports with the project's. */
  exchange(text: string): string {
    return text
      .replaceAll('my-quorate', this.name)
      .replace(/\bquorate:(dev|next)\b/g, `localhost/${this.name}:$1`)
      .replace(/REGISTRY\/quorate:[\w.]+-etcd/g, `localhost/${this.name}:etcd`)
      .replace(HOST_ADDRESS, (_, host, port) => `${host}:${this.#firstPort + HOST_PORTS.indexOf(port)}`);
  }

  write(file: string, text: string): void {
    writeFileSync(path.join(this.directory, file), this.exchange(text));
  }

  /** Runs a command where the published ports are reachable, and returns its standard output. */
  run(command: string): Promise<string> {
    return this.#shell.run(this.exchange(command));
  }

  /** Runs a command of the manual, and checks its output. */
  async follow(line: Line): Promise<void> {
    // A follower may have to catch up before all members are healthy.
    if (line.text.endsWith('quorate status')) await until(line.text, () => this.run(line.text), { retryOnError: true });
    else assertPrints(line, await this.run(line.text));
  }
}
