/** `grpc.health.v1.Health`, for load balancers. */
import type { EtcdContext } from '../context.ts';
import type { Call } from '../grpc/call.ts';
import { type Methods, type Send, serverStream, unary } from '../grpc/method.ts';
import { Code, GrpcError } from '../grpc/status.ts';
import { reflected } from '../proto/reflected.ts';

type HealthResponse = { readonly status: number };

const request = reflected<{ service: string }>('grpc.health.v1.HealthCheckRequest');
const response = reflected<HealthResponse>('grpc.health.v1.HealthCheckResponse');

const SERVING = 1;
const NOT_SERVING = 2;
const SERVICE_UNKNOWN = 3;
/** Health watches poll, because readiness can change without an event, for example after a period without a leader. */
const POLL_INTERVAL_MS = 500;

/** @param services the valid service names, which all report the server's health */
export function healthMethods(etcd: EtcdContext, services: () => readonly string[]): Methods {
  const statusOf = (service: string): number => {
    if (service !== '' && !services().includes(service)) return SERVICE_UNKNOWN;
    return etcd.listFailedChecks('grpcHealth').length === 0 ? SERVING : NOT_SERVING;
  };
  return {
    '/grpc.health.v1.Health/Check': unary(request.decode, response.encode, async ({ service }) => {
      const status = statusOf(service);
      if (status === SERVICE_UNKNOWN) throw new GrpcError(Code.NotFound, 'unknown service');
      return { status };
    }),
    '/grpc.health.v1.Health/Watch': serverStream(request.decode, response.encode, ({ service }, call, send) =>
      watch(() => statusOf(service), call, send),
    ),
  };
}

async function watch(statusNow: () => number, call: Call, send: Send<HealthResponse>): Promise<void> {
  const { signal } = call;
  let lastSent = statusNow();
  await send({ status: lastSent });
  await new Promise<void>((resolve) => {
    const timer = setInterval(() => {
      const status = statusNow();
      if (status !== lastSent) void send({ status });
      lastSent = status;
    }, POLL_INTERVAL_MS).unref();
    const stop = (): void => {
      clearInterval(timer);
      resolve();
    };
    if (signal.aborted) stop();
    else signal.addEventListener('abort', stop, { once: true });
  });
}
