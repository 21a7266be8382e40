/** Maps the manual's machine and container addresses to loopback ports, so that tests can run its commands. */
import path from 'node:path';
import { freePorts } from '../harness/free-ports.ts';
import { root } from './console-lines.ts';
import { Shell } from './shell.ts';

const PORTS_EACH = 3;
const FIRST_PORT = 2379;

export class Loopback {
  readonly #first: number;

  static async reserve(machines = 3): Promise<Loopback> {
    return new Loopback(await freePorts(machines * PORTS_EACH));
  }

  private constructor(first: number) {
    this.#first = first;
  }

  /** @param machine the machine that address templates in the text refer to, counted from 1 */
  exchange(text: string, machine = 1): string {
    return text
      .replace(/(?:10\.[01]\.0\.|\bm)(\d):(23\d\d)/g, (_, n, port) => this.#at(Number(n), port))
      .replace(/(?:\{\{[\w ]+\}\}|0\.0\.0\.0):(23\d\d)/g, (_, port) => this.#at(machine, port))
      .replaceAll('10.0.0.$n', '127.0.0.1');
  }

  #at(machine: number, port: string): string {
    return `127.0.0.1:${this.#first + PORTS_EACH * (machine - 1) + Number(port) - FIRST_PORT}`;
  }
}

/** Returns a shell in this directory, with `quorate` on its PATH. */
export function shellIn(directory: string): Shell {
  const env = { ...process.env, PATH: `${root}/bin:${process.env['PATH']}` };
  return new Shell({ cwd: directory, env, timeoutMs: 90_000, variables: path.join(directory, 'variables') });
}
