/** Runs the manual's Docker commands under a unique name and on free ports, and removes everything with that name. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import type { TestContext } from 'node:test';
import { assertPrints, type Line, linesOf } from '../docs/console-lines.ts';
import { Shell } from '../docs/shell.ts';
import { freePorts } from '../harness/free-ports.ts';
import { createTestDirectory } from '../harness/temporary-directory.ts';
import { until } from '../harness/until.ts';
import { docker, type Image, removeAllNamed, uniqueName } from './engine.ts';

export const PAGE = 'docs/guides/docker.md';
const BUILD_SECTIONS = { default: 'Build the image', etcd: 'Build the etcd-compatible image' } as const;

const HOST_PORTS = ['2379', '2381', '2383', '12379'];
const HOST_ADDRESS = new RegExp(`(127\\.0\\.0\\.1|localhost):(${HOST_PORTS.join('|')})\\b`, 'g');
/** The name in the archive of `npm run image -- --etcd`. */
const LOADED_IMAGE = 'localhost/quorate:test-etcd';
const COMMAND_TIMEOUT_MS = 300_000;

export class Project {
  readonly name: string = uniqueName();
  readonly directory: string;
  readonly #image: Image;
  readonly #firstPort: number;
  readonly #shell: Shell;

  /** The project starts with only the image that the manual builds first. The given image stands for the result of every build. */
  static async create(t: TestContext, image: Image): Promise<Project> {
    const project = new Project(image, createTestDirectory(t), await freePorts(HOST_PORTS.length));
    t.after(() => removeAllNamed(project.name));
    for (const line of linesOf(PAGE, BUILD_SECTIONS[image.variant])) await project.follow(line);
    return project;
  }

  private constructor(image: Image, directory: string, firstPort: number) {
    this.#image = image;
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
      .replaceAll(LOADED_IMAGE, `localhost/${this.name}:test-etcd`)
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
    // The tests build each image once, and reach no registry.
    if (/^(npm|docker push) /.test(line.text)) return;
    const built = imageBuiltBy(line);
    if (built !== undefined) await docker('tag', this.#image.name, this.exchange(built));
    // A follower may have to catch up before all members are healthy.
    else if (line.text.endsWith('quorate status'))
      await until(line.text, () => this.run(line.text), { retryOnError: true });
    else assertPrints(line, await this.run(line.text));
  }

  /** Removes the images that these commands built, because a user may skip them. */
  async removeImagesOf(lines: readonly Line[]): Promise<void> {
    for (const built of lines.flatMap((line) => imageBuiltBy(line) ?? []))
      await docker('image', 'rm', this.exchange(built));
  }
}

function imageBuiltBy({ text }: Line): string | undefined {
  return text.startsWith('docker load ') ? LOADED_IMAGE : /^docker build --tag (\S+)/.exec(text)?.[1];
}
