/** Counts etcd API calls and their bytes, over gRPC and the JSON gateway. */

import { mapEach } from '../../../platform/runtime/async-iteration.ts';
import type { Chunk } from '../../admission/chunk.ts';
import type { CallMeter, Method, Methods, Send } from '../../etcd/grpc/method.ts';
import { Code, codeName } from '../../etcd/grpc/status.ts';
import type { CountSeries } from '../fast-counter.ts';
import type { TimingSeries } from '../fast-histogram.ts';
import { series } from '../series-cache.ts';
import type { EtcdSeries } from './metrics.ts';

/** The gRPC prefix of a frame, which is not part of the message. */
const FRAME_HEAD_BYTES = 5;

const grpcTypes: Readonly<Record<Method['kind'], string>> = {
  Unary: 'unary',
  ServerStream: 'server_stream',
  Pipelined: 'bidi_stream',
  Bidi: 'bidi_stream',
};

/** Bounds the number of series that clients can create. */
const CLIENT_VERSION = /^3\.\d\d?$/;

type MethodSeries = {
  readonly type: 'unary' | 'stream';
  readonly isRange: boolean;
  readonly started: CountSeries;
  /** Indexed by status code. */
  readonly handled: readonly CountSeries[];
  readonly seconds: TimingSeries | null;
};

export class EtcdCallMeter implements CallMeter {
  readonly #metrics: EtcdSeries;
  readonly #isTimed: boolean;
  readonly #methods = new Map<string, MethodSeries>();
  readonly #received: CountSeries;
  readonly #sent: CountSeries;
  readonly #ranges: CountSeries;
  readonly #requestsByVersion = { unary: new Map<string, CountSeries>(), stream: new Map<string, CountSeries>() };

  /** @param isTimed whether to record the duration of calls */
  constructor(metrics: EtcdSeries, isTimed: boolean) {
    this.#metrics = metrics;
    this.#isTimed = isTimed;
    this.#received = metrics.clientReceivedBytes.addSeries({});
    this.#ranges = metrics.ranges.addSeries({});
    this.#sent = metrics.clientSentBytes.addSeries({});
  }

  attach(methods: Methods): Methods {
    for (const [path, { kind }] of Object.entries(methods)) this.#methods.set(path, this.#seriesOf(path, kind));
    return Object.fromEntries(Object.entries(methods).map(([path, method]) => [path, this.#countingBytes(method)]));
  }

  started(path: string, clientVersion: string = ''): void {
    const { started, type } = this.#methods.get(path)!;
    started.value += 1;
    const version = CLIENT_VERSION.test(clientVersion) ? clientVersion : 'unknown';
    const add = (): CountSeries => this.#metrics.clientRequests.addSeries({ type, client_api_version: version });
    series(this.#requestsByVersion[type], version, add).value += 1;
  }

  ended(path: string, code: Code, seconds: number): void {
    const method = this.#methods.get(path)!;
    method.handled[code]!.value += 1;
    if (method.isRange && code === Code.Ok) this.#ranges.value += 1;
    method.seconds?.observe(seconds);
  }

  /**
   * As in etcd, every series exists from the start. Otherwise, PromQL's `rate` would miss the first failure. Also,
   * dashboards compute open streams as started minus handled, which would have no value until a stream ends.
   */
  #seriesOf(path: string, kind: Method['kind']): MethodSeries {
    const [, service = '', method = ''] = path.split('/');
    const labels = { grpc_type: grpcTypes[kind], grpc_service: service, grpc_method: method };
    const { callsStarted, callsHandled, callSeconds } = this.#metrics;
    return {
      type: kind === 'Unary' ? 'unary' : 'stream',
      isRange: method.startsWith('Range'),
      started: callsStarted.addSeries(labels),
      handled: Object.values(Code).map((code) => callsHandled.addSeries({ ...labels, grpc_code: codeName(code) })),
      seconds: this.#isTimed ? callSeconds.addSeries(labels) : null,
    };
  }

  #countingBytes(method: Method): Method {
    switch (method.kind) {
      case 'Unary':
        return {
          kind: method.kind,
          run: (message, call) => method.run(this.#countReceived(message), call).then(this.#countSentChunks),
        };
      case 'Pipelined':
        return {
          kind: method.kind,
          run: (message, call) => method.run(this.#countReceived(message), call).then(this.#countSent),
        };
      case 'ServerStream':
        return {
          kind: method.kind,
          run: (message, call, send) => method.run(this.#countReceived(message), call, this.#countingSend(send)),
        };
      case 'Bidi':
        return {
          kind: method.kind,
          run: (messages, call, send) => method.run(this.#countEach(messages), call, this.#countingSend(send)),
        };
    }
  }

  #countReceived(message: Buffer): Buffer {
    this.#received.value += message.length;
    return message;
  }

  #countEach(messages: AsyncIterable<Buffer>): AsyncIterable<Buffer> {
    return mapEach(messages, (message) => this.#countReceived(message));
  }

  readonly #countSent = (frame: Buffer): Buffer => {
    this.#sent.value += frame.length - FRAME_HEAD_BYTES;
    return frame;
  };

  readonly #countSentChunks = (chunks: Chunk[]): Chunk[] => {
    this.#sent.value += chunks.reduce((bytes, { length }) => bytes + length, 0) - FRAME_HEAD_BYTES;
    return chunks;
  };

  #countingSend(send: Send<Buffer>): Send<Buffer> {
    return (frame, more) => {
      if (more !== undefined) for (const chunk of more) this.#sent.value += chunk.length;
      return send(this.#countSent(frame), more);
    };
  }
}
