/** Serves locks and elections on a real member without sockets, so that a test decides when each step of a call runs. */
import { EventEmitter } from 'node:events';
import { Socket } from 'node:net';
import { ManualClock } from '../../../test/harness/manual-clock.ts';
import { type TestMember, testMemberOn } from '../../http-api/testing/test-member.ts';
import { testMover } from '../../http2/testing/test-mover.ts';
import type { FaultKind } from '../../server/health/policy.ts';
import { LONG_TIMEOUT, type TestMachine } from '../../server/testing/test-cluster.ts';
import { Call } from '../grpc/call.ts';
import type { Method, Methods } from '../grpc/method.ts';
import type { LockCalls } from '../lock-calls.ts';
import { allMethods } from '../methods.ts';
import { frame, type Message } from './grpc-client.ts';
import { contextOf } from './start-test-etcd.ts';

const PATHS = { Lock: '/v3lockpb.Lock/Lock', Campaign: '/v3electionpb.Election/Campaign' } as const;
const REQUESTS = { Lock: 'v3lockpb.LockRequest', Campaign: 'v3electionpb.CampaignRequest' } as const;
const FRAME_HEAD_BYTES = 5;

export type QueueRpc = keyof typeof PATHS;

export type Attempt = {
  /** A call is `Running` until its cleanup has finished. */
  state: 'Running' | 'Granted' | 'Failed';
  abandon(): void;
};

export class QueueMember {
  readonly member: TestMember;
  readonly lockCalls: LockCalls;
  fault: FaultKind | null = null;
  readonly #clock = new ManualClock();
  readonly #methods: Methods;
  #frozen: PromiseWithResolvers<void> | null = null;
  #pendingOperations = 0;

  constructor(machine: TestMachine) {
    this.member = testMemberOn(machine);
    const { propose, range } = this.member;
    // A frozen write is already on its way, so the end of its call cannot withdraw it.
    this.member.propose = (command, options) => this.#track(propose(command, { ...options, isWanted: () => true }));
    this.member.range = (...args) => this.#track(range(...args));
    this.member.faults = () => (this.fault === null ? [] : [{ kind: this.fault, message: '' }]);
    const etcd = contextOf(this.member, testMover({ clock: this.#clock, cause: () => this.fault }));
    this.lockCalls = etcd.lockCalls;
    this.#methods = allMethods(etcd);
  }

  /** Whether no read or write is in progress, including those of a call that has ended. */
  get isIdle(): boolean {
    return this.#pendingOperations === 0;
  }

  #track<T>(operation: Promise<T>): Promise<T> {
    this.#pendingOperations += 1;
    // The caller starts its next operation before this one stops counting.
    return operation.finally(() => setImmediate(() => this.#pendingOperations--));
  }

  call(rpc: QueueRpc, message: Message, timeoutMs: number | null = null): Attempt {
    const { admission } = this.member;
    const socket = new Socket();
    const stream = Object.assign(new EventEmitter(), { destroyed: false, req: { socket } });
    const request = admission.begin(admission.clients.of(socket), PATHS[rpc]);
    const close = (): void => {
      stream.destroyed = true;
      stream.emit('close');
      socket.destroy();
      request.end('Canceled');
    };
    const attempt: Attempt = { state: 'Running', abandon: close };
    const finish = (state: Attempt['state']): void => {
      attempt.state = state;
      close();
    };
    const { run } = this.#methods[PATHS[rpc]] as Method & { kind: 'Unary' };
    const call = new Call(request, {}, stream, timeoutMs, LONG_TIMEOUT.timeoutMs);
    run(frame(REQUESTS[rpc], message).subarray(FRAME_HEAD_BYTES), call).then(
      () => finish('Granted'),
      () => finish('Failed'),
    );
    return attempt;
  }

  /** Holds the reads and writes of all calls. */
  freeze(): void {
    this.#frozen ??= Promise.withResolvers();
    this.member.gate = this.#frozen.promise;
  }

  resume(): void {
    this.#frozen?.resolve();
    this.#frozen = null;
  }

  moveClients(cause: FaultKind = 'LeaderUnreachable'): void {
    this.fault = cause;
    this.lockCalls.checkFaults();
    for (let seconds = 0; seconds < 5; seconds++) this.#clock.advance(1000);
    this.fault = null;
  }
}
