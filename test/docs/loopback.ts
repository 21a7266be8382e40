/** Exchanges machines, and their containers, for ports of this machine, so that a test can type what a page says of them. */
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

  /** @param machine the one that the text is meant for, where it says "this machine", from 1 on */
  exchange(text: string, machine = 1): string {
    return text
      .replace(/(?:10\.[01]\.0\.|\bm)(\d):(23\d\d)/g, (_, n, port) => this.#at(Number(n), port))
      .replace(/(?:\{\{\w+\}\}|0\.0\.0\.0):(23\d\d)/g, (_, port) => this.#at(machine, port))
      .replaceAll('10.0.0.$n', '127.0.0.1');
  }

  #at(machine: number, port: string): string {
    return `127.0.0.1:${this.#first + PORTS_EACH * (machine - 1) + Number(port) - FIRST_PORT}`;
  }
}

/** A shell in this folder, which finds `quorate`. */
export function shellIn(directory: string): Shell {
  const env = { ...process.env, PATH: `${root}/bin:${process.env['PATH']}` };
  return new Shell({ cwd: directory, env, timeoutMs: 90_000, variables: path.join(directory, 'variables') });
}
