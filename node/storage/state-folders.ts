/** The folders of applied states, `state-N`: the current one, and others that are being made or removed. */
import { join } from 'node:path';
import type { Engine } from '../store/engine.ts';
import type { Disk } from './disk.ts';

export type StagedState = {
  readonly engine: Engine;
  readonly stateFolder: string;
  /** Closes the engine and removes its folder. */
  drop(): Promise<void>;
};

const NAME = /^state-(\d+)$/;

export class StateFolders {
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #openEngine: (path: string) => Promise<Engine>;
  #lastNumber: number;

  /** @param present names of the state folders that exist: a number is never used again while a folder has it */
  constructor(disk: Disk, folder: string, openEngine: (path: string) => Promise<Engine>, present: readonly string[]) {
    this.#disk = disk;
    this.#folder = folder;
    this.#openEngine = openEngine;
    this.#lastNumber = Math.max(0, ...present.map((name) => Number(NAME.exec(name)?.[1])));
  }

  pathOf(name: string): string {
    return join(this.#folder, name);
  }

  open(name: string): Promise<Engine> {
    return this.#openEngine(this.pathOf(name));
  }

  /** Makes an empty folder with a new name, and tells that. */
  async make(): Promise<string> {
    const stateFolder = `state-${++this.#lastNumber}`;
    await this.#disk.makeFolder(this.pathOf(stateFolder));
    await this.#disk.syncFolder(this.#folder);
    return stateFolder;
  }

  /** Makes an empty state in a folder with a new name. */
  async stage(): Promise<StagedState> {
    return this.stageIn(await this.make());
  }

  /** Opens the state in a folder that `make` has made. */
  async stageIn(stateFolder: string): Promise<StagedState> {
    const engine = await this.open(stateFolder);
    const drop = async (): Promise<void> => {
      await engine.close();
      await this.remove([stateFolder]);
    };
    return { engine, stateFolder, drop };
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#disk.removeFolder(this.pathOf(name));
    if (names.length > 0) await this.#disk.syncFolder(this.#folder);
  }
}

/** Picks the state folders from the names in a data folder. */
export function stateFoldersAmong(names: readonly string[]): string[] {
  return names.filter((name) => NAME.test(name));
}
