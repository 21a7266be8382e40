/** The folders of applied states, `state-N`: the current one, and others that are being made or removed. */
import { join } from 'node:path';
import type { Engine } from '../store/engine.ts';
import type { Disk } from './disk.ts';

export type StagedState = {
  readonly engine: Engine;
  readonly stateDirectory: string;
  /** Closes the engine and removes its folder. */
  drop(): Promise<void>;
};

const NAME = /^state-(\d+)$/;

export class StateDirectories {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #openEngine: (path: string) => Promise<Engine>;
  #lastNumber: number;

  /** @param present names of the state folders that exist: a number is never used again while a folder has it */
  constructor(
    disk: Disk,
    directory: string,
    openEngine: (path: string) => Promise<Engine>,
    present: readonly string[],
  ) {
    this.#disk = disk;
    this.#directory = directory;
    this.#openEngine = openEngine;
    this.#lastNumber = Math.max(0, ...present.map((name) => Number(NAME.exec(name)?.[1])));
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  open(name: string): Promise<Engine> {
    return this.#openEngine(this.pathOf(name));
  }

  /** Makes an empty folder with a new name, and tells that. */
  async make(): Promise<string> {
    const stateDirectory = `state-${++this.#lastNumber}`;
    await this.#disk.makeDirectory(this.pathOf(stateDirectory));
    await this.#disk.syncDirectory(this.#directory);
    return stateDirectory;
  }

  /** Makes an empty state in a folder with a new name. */
  async stage(): Promise<StagedState> {
    return this.stageIn(await this.make());
  }

  /** Opens the state in a folder that `make` has made. */
  async stageIn(stateDirectory: string): Promise<StagedState> {
    const engine = await this.open(stateDirectory);
    const drop = async (): Promise<void> => {
      await engine.close();
      await this.remove([stateDirectory]);
    };
    return { engine, stateDirectory, drop };
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#disk.removeDirectory(this.pathOf(name));
    if (names.length > 0) await this.#disk.syncDirectory(this.#directory);
  }
}

/** Picks the state folders from the names in a data folder. */
export function stateDirectoriesAmong(names: readonly string[]): string[] {
  return names.filter((name) => NAME.test(name));
}
