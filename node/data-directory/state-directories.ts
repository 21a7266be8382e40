/** Manages the `state-N` directories: the current applied state, and others that are being built or removed. */
import { join } from 'node:path';
import type { Engine } from '../store/engine/index.ts';
import type { Disk } from './disk.ts';

export type StagedState = {
  readonly engine: Engine;
  readonly stateDirectory: string;
  /** Closes the engine and removes its directory. */
  drop(): Promise<void>;
};

export type EngineOpener = {
  /** Opens the engine in an existing directory, or creates one if the directory is empty. */
  readonly openEngine: (directory: string) => Promise<Engine>;
  /** Replaces `openEngine` for a state that is being built, whose size is not known yet. */
  readonly openStagedEngine?: (directory: string) => Promise<Engine>;
};

const NAME = /^state-(\d+)$/;

export class StateDirectories {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #opener: EngineOpener;
  #lastNumber: number;

  /** @param present the existing state directories, whose numbers must not be reused */
  constructor(disk: Disk, directory: string, opener: EngineOpener, present: readonly string[]) {
    this.#disk = disk;
    this.#directory = directory;
    this.#opener = opener;
    this.#lastNumber = Math.max(0, ...present.map((name) => Number(NAME.exec(name)?.[1])));
  }

  pathOf(name: string): string {
    return join(this.#directory, name);
  }

  open(name: string): Promise<Engine> {
    return this.#opener.openEngine(this.pathOf(name));
  }

  /** Creates an empty directory with a new name, and returns the name. */
  async make(): Promise<string> {
    const stateDirectory = `state-${++this.#lastNumber}`;
    await this.#disk.makeDirectory(this.pathOf(stateDirectory));
    await this.#disk.syncDirectory(this.#directory);
    return stateDirectory;
  }

  /** Creates an empty state in a new directory. */
  async stage(): Promise<StagedState> {
    return this.stageIn(await this.make());
  }

  /** Opens the state in a directory created by `make`. */
  async stageIn(stateDirectory: string): Promise<StagedState> {
    const { openEngine, openStagedEngine = openEngine } = this.#opener;
    const engine = await openStagedEngine(this.pathOf(stateDirectory));
    const drop = async (): Promise<void> => {
      await engine.close();
      await this.remove([stateDirectory]);
    };
    return { engine, stateDirectory, drop };
  }

  /** Returns the engine that serves a complete state. The state must have been flushed. */
  async promote({ engine, stateDirectory }: StagedState): Promise<Engine> {
    if (this.#opener.openStagedEngine === undefined) return engine;
    await engine.close();
    return this.open(stateDirectory);
  }

  async remove(names: readonly string[]): Promise<void> {
    for (const name of names) await this.#disk.removeDirectory(this.pathOf(name));
    if (names.length > 0) await this.#disk.syncDirectory(this.#directory);
  }
}

/** Filters a data directory's entries down to the state directories. */
export function stateDirectoriesAmong(names: readonly string[]): string[] {
  return names.filter((name) => NAME.test(name));
}
