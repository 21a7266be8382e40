/** Runs the production code of `quorate follow` as simulated processes. */

import { QuorateError } from '../../client/errors.ts';
import { FollowError } from '../../standby/errors/error.ts';
import { failOver } from '../../standby/promotion/failover.ts';
import { type ReplicationOptions, replicate } from '../../standby/replicate.ts';
import { allowRecopy } from '../../standby/replication/allow-recopy.ts';
import type { Tuning } from '../../standby/session/session.ts';
import { sourceAt } from './grpc-api.ts';
import { httpApi } from './http-api.ts';
import type { Invariants } from './invariants.ts';
import { Process } from './process.ts';
import type { Site } from './site.ts';
import type { World } from './world.ts';

/** A running command. `error` is undefined until it exits, and null after success. */
export type Run = { readonly process: Process; readonly standby: Site; error?: string | null };

export class Commands {
  readonly running = new Set<Run>();
  readonly #world: World;
  readonly #invariants: Invariants;
  readonly #tuning: Tuning;
  #count = 0;

  constructor(world: World, invariants: Invariants, tuning: Tuning) {
    this.#world = world;
    this.#invariants = invariants;
    this.#tuning = tuning;
  }

  follow(source: Site, standby: Site, mode: ReplicationOptions['mode']): Run {
    return this.#start(`${mode} ${source.name} to ${standby.name}`, source, standby, async (common) => {
      const startMs = this.#world.wallMs;
      let awaitsSource = false;
      const onMessage = (text: string): void => {
        common.onMessage(text);
        awaitsSource ||= text.includes('waiting for the source');
        if (awaitsSource) this.#invariants.checkReportedLoss(standby, text, startMs);
      };
      const switched = await replicate({
        ...common,
        onMessage,
        mode,
        connectTimeoutMs: 20_000,
        tuning: this.#tuning,
        onWarning: () => {},
        onProgress: () => {},
      });
      if (switched !== null || awaitsSource) this.#invariants.checkMarked(source, startMs);
      if (!awaitsSource) return;
      this.#world.count('sources that a follower fenced');
      this.#invariants.unfenced.delete(standby);
      this.#invariants.checkWriters();
    });
  }

  failOver(source: Site, standby: Site, acceptsIncomplete: boolean): Run {
    return this.#start(`FailOver ${source.name} to ${standby.name}`, source, standby, async (common) => {
      const startMs = this.#world.wallMs;
      const onMessage = (text: string): void => {
        common.onMessage(text);
        this.#invariants.checkReportedLoss(standby, text, startMs);
      };
      await failOver({ ...common, onMessage, acceptsIncomplete, confirm: async (text) => common.onMessage(text) });
      if (common.signal.aborted) return;
      this.#invariants.checkMarked(source, startMs);
      this.#invariants.unfenced.delete(standby);
      this.#invariants.checkWriters();
    });
  }

  /** A failover without the source's address, as on Kubernetes. */
  promote(source: Site, standby: Site): Run {
    return this.#start(`FailOver to ${standby.name}`, source, standby, (common) =>
      failOver({ ...common, source: null, acceptsIncomplete: false, confirm: async () => {} }),
    );
  }

  allowRecopy(source: Site, standby: Site): Run {
    return this.#start(`AllowRecopy on ${standby.name}`, source, standby, (common) =>
      allowRecopy(common.standby, async () => this.#invariants.noteConsent(standby)),
    );
  }

  kill(run: Run): void {
    this.#world.log(`${run.process.name} is killed`);
    run.process.isAlive = false;
    this.running.delete(run);
  }

  #start(
    title: string,
    source: Site,
    standby: Site,
    main: (
      common: Pick<ReplicationOptions, 'source' | 'standby' | 'clock' | 'signal' | 'onMessage'>,
    ) => Promise<unknown>,
  ): Run {
    const world = this.#world;
    const process = new Process(world, `p${++this.#count}`);
    const run: Run = { process, standby };
    const exit = (error: string | null): void => {
      world.log(`${process.name} exits: ${error ?? 'done'}`);
      run.error = error;
      this.running.delete(run);
    };
    world.log(`${process.name} starts: ${title}`);
    this.running.add(run);
    const done = main({
      source: sourceAt(process, source, () => this.#invariants.checkWriters()),
      standby: httpApi(process, standby),
      clock: process.clock,
      signal: process.interruption.signal,
      onMessage: (text) => world.log(`${process.name}: ${text}`),
    });
    world.spawn(
      done.then(
        () => exit(null),
        (error: unknown) => {
          // The command prints a stack trace for any other error.
          if (!(error instanceof FollowError || error instanceof QuorateError)) throw error;
          exit(error.message);
        },
      ),
    );
    return run;
  }
}
