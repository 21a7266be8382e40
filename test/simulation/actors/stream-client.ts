/**
 * An etcd client with several watches on one stream, which the production handler serves. The client creates and
 * cancels watches, requests progress, sometimes reads slowly, and resumes on another member when the stream ends.
 */
import { type Bytes, toBuffer } from '../../../node/admission/spliced-bytes.ts';
import { GrpcError } from '../../../node/etcd/grpc/status.ts';
import { NODELETE, NOPUT, type WatchRequest, type WatchResponse } from '../../../node/etcd/proto/watch-codec.ts';
import { WatchStream } from '../../../node/etcd/services/watch/watch-stream.ts';
import { ROOT } from '../../../node/store/commands/auth-state.ts';
import { StreamChecker, type Subscription } from '../checkers/stream-checker.ts';
import type { Cluster } from '../cluster.ts';
import type { Life } from '../machine/life.ts';
import type { Random } from '../random.ts';
import { call, sleep } from './calls.ts';
import { serve } from './connection.ts';
import { decodeJoinedEvents } from './joined-events.ts';
import { drawCaller } from './restricted-client.ts';
import { drawWatchSelector } from './watch-burst.ts';

/** The client leaves a member after this long, because the member may be partitioned or removed. */
const MAX_STREAM_MS = 3_000;

export class StreamClient {
  isStopped = false;
  /** Whether the client only resumes its watches and requests progress, without pausing. */
  isEager = false;
  readonly #cluster: Cluster;
  readonly #random: Random;
  readonly #subscriptions: readonly Subscription[];

  constructor(cluster: Cluster, name: string) {
    this.#cluster = cluster;
    const random = cluster.random.fork(`stream ${name}`);
    this.#random = random;
    this.#subscriptions = Array.from({ length: random.integer(2, 5) }, () => ({
      watched: drawWatchSelector(random),
      seenRevision: 0,
    }));
  }

  /** Everything through this revision has been delivered to every watch. */
  get seenRevision(): number {
    return Math.min(...this.#subscriptions.map(({ seenRevision }) => seenRevision));
  }

  async run(): Promise<void> {
    while (!this.isStopped) {
      await this.#useStream();
      await sleep(this.#cluster.world, this.#random.between(1, 100));
    }
  }

  async #useStream(): Promise<void> {
    const { world, plan, observers } = this.#cluster;
    const machine = this.#cluster.someMachine(this.#random);
    const life = machine.process?.life;
    const caller = plan.hasAuth && !this.isEager && this.#random.chance(0.5) ? drawCaller(this.#random) : ROOT;
    const checker = new StreamChecker(world, observers, caller);
    let isOver = false;
    const send = (response: WatchResponse, joined: readonly Bytes[] | undefined): Promise<void> | undefined => {
      if (isOver || !life!.isAlive) return undefined;
      world.trace.add(`stream ${machine.name} ${describe(response)}`);
      checker.received(
        joined === undefined ? response : { ...response, events: decodeJoinedEvents(joined.map(toBuffer)) },
      );
      return this.#backpressure(life!);
    };
    let disconnect = (): void => {};
    const ended = await call(world, machine, this.#random.between(0, MAX_STREAM_MS), (member) =>
      serve(member, caller, async (connection) => {
        disconnect = () => life!.deliver(() => connection.close());
        const requests = this.#requests(checker, life!, () => isOver);
        try {
          await new WatchStream(connection.etcd, connection.call, send).serve(requests);
        } catch (error) {
          if (!(error instanceof GrpcError)) throw error;
        }
      }),
    );
    isOver = true;
    disconnect();
    world.trace.add(`stream ${machine.name} ends: ${ended.kind === 'Answered' ? 'by the member' : ended.code}`);
  }

  async *#requests(checker: StreamChecker, life: Life, isOver: () => boolean): AsyncGenerator<WatchRequest> {
    const random = this.#random;
    while (!isOver() && !this.isStopped) {
      const known = [...checker.open.values(), ...checker.requested];
      const closed = this.#subscriptions.filter((subscription) => !known.includes(subscription));
      if (closed.length > 0 && random.chance(0.6)) {
        const subscription = random.pick(closed);
        checker.requested.push(subscription);
        yield this.#create(subscription);
      } else if (!this.isEager && checker.open.size > 0 && random.chance(0.3)) {
        yield { kind: 'Cancel', watchId: random.pick([...checker.open.keys()]) };
      } else yield { kind: 'Progress' };
      if (random.chance(0.5)) await delay(life, random.between(0, random.pick([2, 200])));
    }
  }

  #create(subscription: Subscription): WatchRequest {
    const random = this.#random;
    const { oracle } = this.#cluster.observers;
    const { firstRevision } = oracle.history;
    // A watch that starts at a future revision suppresses progress responses, so an eager client starts earlier.
    const rewound = this.isEager ? 1 : random.pick([0, 0, 5, 50]);
    if (subscription.seenRevision > firstRevision)
      subscription.seenRevision = Math.max(firstRevision, subscription.seenRevision - rewound);
    const { watched, seenRevision } = subscription;
    return {
      kind: 'Create',
      key: watched.key,
      rangeEnd: watched.rangeEnd ?? Buffer.alloc(0),
      startRevision: seenRevision === 0 ? 0 : seenRevision + 1,
      progressNotify: !this.isEager && random.chance(0.3),
      filters: [...(watched.skipPuts ? [NOPUT] : []), ...(watched.skipDeletes ? [NODELETE] : [])],
      prevKv: watched.returnPrevious,
      watchId: 0,
      fragment: random.chance(0.5),
    };
  }

  #backpressure(life: Life): Promise<void> | undefined {
    const random = this.#random;
    return !this.isEager && random.chance(0.1) ? delay(life, random.between(0, random.pick([5, 200]))) : undefined;
  }
}

/** Resolves inside the member's process, and never if that process dies. */
function delay(life: Life, delayMs: number): Promise<void> {
  return new Promise((resolve) => life.after(delayMs, resolve));
}

function describe({ watchId, header, created, canceled, events = [] }: WatchResponse): string {
  const kind = canceled ? 'canceled' : created ? 'created' : `${events.length} events`;
  return `watch ${watchId} at ${header.revision}: ${kind}`;
}
