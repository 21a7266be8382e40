/** The requests for leases. */

import type {
  ApiKeepAliveResponse,
  ApiLeaseResponse,
  ApiLeaseRevokeResponse,
  ApiLeaseStatus,
  ApiLeases,
} from '../api/leases.ts';
import { checkArgument, flag, seconds, wholeNumber } from '../arguments.ts';
import { type Caller, type CallOptions, type InternalCallOptions, IS_ESTABLISHED } from '../calls/caller.ts';
import type { Request } from '../calls/http-request.ts';
import { read, write } from '../calls/requests.ts';
import { getOptions, type WriteOptions, writeOptions } from '../options.ts';
import { HeldLease, type Leases } from './lease.ts';

type LeaseGranter = Leases & { grantLease(ttlSeconds: number, options: CallOptions): ReturnType<typeof grant> };

export async function grant(
  caller: Caller,
  ttlSeconds: number,
  options: WriteOptions & { readonly id?: string | undefined },
): Promise<{ id: string; ttlSeconds: number }> {
  checkArgument('ttlSeconds', ttlSeconds, seconds);
  const body = { ttl_seconds: ttlSeconds, ...(options.id === undefined ? {} : { id: String(options.id) }) };
  const takes = { ...writeOptions, id: wholeNumber };
  const request = { method: 'POST', path: '/v1/leases', body, takes, expects: 'ttl_seconds' } as const;
  const response = await write<ApiLeaseResponse>(caller, request, options);
  return { id: response.id, ttlSeconds: response.ttl_seconds };
}

export async function keepAlive(
  caller: Caller,
  id: string,
  options: InternalCallOptions,
): Promise<{ ttlSeconds: number }> {
  const request: Request = {
    method: 'POST',
    path: `${leasePath(id)}/keepalive`,
    isRepeatable: true,
    mayWait: true,
    expects: 'ttl_seconds',
    // The timeout of a renewal is how a holder notices that the lease has expired.
    ignoresProgress: true,
    primarySearch: options[IS_ESTABLISHED] === true ? 'UntilTimeout' : undefined,
  };
  return { ttlSeconds: (await caller.json<ApiKeepAliveResponse>(request, options)).ttl_seconds };
}

export async function revoke(caller: Caller, id: string, options: WriteOptions): Promise<ApiLeaseRevokeResponse> {
  return write(caller, { method: 'DELETE', path: leasePath(id) }, options);
}

export async function describe(
  caller: Caller,
  id: string,
  options: CallOptions & { readonly keys?: boolean | undefined },
): Promise<ApiLeaseStatus> {
  const query = new URLSearchParams(options.keys === true ? { keys: 'true' } : {});
  return read(caller, leasePath(id), query, options, { takes: { ...getOptions, keys: flag }, expects: 'ttl_seconds' });
}

export async function list(caller: Caller, options: CallOptions): Promise<ApiLeases['leases']> {
  return (await read<ApiLeases>(caller, '/v1/leases', new URLSearchParams(), options, { expects: 'leases' })).leases;
}

export async function hold(client: LeaseGranter, ttlSeconds: number, options: CallOptions): Promise<HeldLease> {
  let sentAtMs = performance.now();
  const granted = await client.grantLease(ttlSeconds, options);
  if (performance.now() - sentAtMs > granted.ttlSeconds * 500) {
    // The call took more than half of the TTL. An early attempt may have granted the lease, which would then be about
    // to expire, so renew it now.
    sentAtMs = performance.now();
    await client.keepAlive(granted.id, options);
  }
  return new HeldLease(client, granted.id, granted.ttlSeconds, sentAtMs);
}

function leasePath(id: string): string {
  checkArgument('the lease ID', id, wholeNumber);
  return `/v1/leases/${id}`;
}
