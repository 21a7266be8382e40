/**
 * Bootstraps a cluster. Every listed member must be reachable, have no data and agree on the list; a majority is not
 * enough. All of them receive the same bootstrap record, which lists the initial members. The record is derived only
 * from the members' identities, so every attempt by any caller sends the same one. If some member has already accepted
 * a record, that record is sent to the others.
 */

import type { ApiBootstrap } from '../api/membership.ts';
import type { ApiStatus } from '../api/status.ts';
import { abortSignal, callback, checkOptions, type Kinds } from '../arguments.ts';
import { isTransientError } from '../calls/retry.ts';
import type { Client } from '../client.ts';
import { QuorateError } from '../errors.ts';
import { waitMs } from '../wait.ts';

export type InitialMember = {
  /** The member's client URL. */
  readonly endpoint: string;
  /** The expected name of the member. If undefined, any name is accepted. */
  readonly name?: string | undefined;
};

export type FormOptions = {
  /** Cancels the wait for unavailable members. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the reason for waiting, each time it changes. */
  readonly onWait?: ((message: string) => void) | undefined;
};

const formOptions: Kinds<FormOptions> = { signal: abortSignal, onWait: callback };

/** An initial member and its status. `status` is null if the member did not respond, and `why` gives the reason. */
export type InitialMemberView = InitialMember & { readonly status: ApiStatus | null; readonly why?: string };

export type BootstrapStep =
  | { readonly kind: 'Wait'; readonly message: string }
  | { readonly kind: 'Refuse'; readonly message: string }
  | { readonly kind: 'Send'; readonly record: ApiBootstrap; readonly to: readonly string[] }
  | { readonly kind: 'Formed'; readonly clusterId: string };

const POLL_MS = 100;

/**
 * Bootstraps a new cluster. Resolves with its ID once all initial members have accepted the same record. They elect a
 * leader shortly afterward.
 *
 * @throws {QuorateError} `grant_conflict` if the members cannot form one cluster; the message names the member and the
 * reason
 */
export async function formCluster(
  client: Client,
  founders: readonly InitialMember[],
  options: FormOptions = {},
): Promise<string> {
  checkOptions(options, formOptions);
  const { signal } = options;
  for (let lastMessage = ''; ;) {
    const views = await Promise.all(founders.map((initialMember) => view(client, initialMember, signal)));
    const step = await nextBootstrapStep(views);
    switch (step.kind) {
      case 'Formed':
        return step.clusterId;
      case 'Refuse':
        throw new QuorateError('grant_conflict', step.message);
      case 'Send':
        await Promise.all(step.to.map((endpoint) => send(client.at(endpoint), step.record, signal)));
        break;
      case 'Wait':
        if (step.message !== lastMessage) options.onWait?.(step.message);
        lastMessage = step.message;
    }
    await waitMs(POLL_MS, signal);
  }
}

/** Whether the member is starting or stopping, so that its status says nothing reliable about its data. */
export function isBetweenRuns(status: ApiStatus | null): boolean {
  return status?.state === 'Parked' && (status.reason === 'Starting' || status.reason === 'Stopped');
}

/** Decides the next bootstrap step from the statuses of the initial members. */
export async function nextBootstrapStep(founders: readonly InitialMemberView[]): Promise<BootstrapStep> {
  const views = founders.map((initialMember) =>
    isBetweenRuns(initialMember.status)
      ? { ...initialMember, status: null, why: 'it is starting or stopping' }
      : initialMember,
  );
  const members: Responder[] = [];
  for (const { endpoint, name, status } of views) {
    if (status === null) continue;
    if (name !== undefined && name !== status.name)
      return refuse(`${endpoint} is member '${status.name}', not '${name}'`);
    if (status.state === 'Parked' && status.reason !== 'NoData') {
      return refuse(
        `'${status.name}' at ${endpoint} is parked (${status.reason ?? 'no reason given'}): ${status.message ?? ''}`,
      );
    }
    members.push({ endpoint, status });
  }
  const disagreement = findDisagreement(members);
  if (disagreement !== null) return refuse(disagreement);
  const unavailable = views.filter((initialMember) => initialMember.status === null);
  if (unavailable.length > 0) return { kind: 'Wait', message: `waiting for ${unavailable.map(nameOf).join(', ')}` };

  const granted = members.filter(({ status }) => status.cluster_id !== undefined);
  const empty = members.filter(({ status }) => status.cluster_id === undefined);
  if (granted.length === 0)
    return {
      kind: 'Send',
      record: await foundingRecord(empty.map(({ status }) => status)),
      to: empty.map(({ endpoint }) => endpoint),
    };
  const clusterId = granted[0]!.status.cluster_id!;
  if (empty.length === 0) return { kind: 'Formed', clusterId };

  const record = granted.find(({ status }) => status.founding !== undefined)?.status.founding;
  for (const { endpoint, status } of empty) {
    const isInitialMember =
      record?.founders.some((initialMember) => initialMember.incarnation === status.incarnation) === true;
    if (!isInitialMember) return refuse(unknownMemberMessage(endpoint, status, granted[0]!.status));
  }
  return { kind: 'Send', record: record!, to: empty.map(({ endpoint }) => endpoint) };
}

type Responder = { readonly endpoint: string; readonly status: ApiStatus };

/**
 * Builds the bootstrap record for these initial members. Member IDs follow the order of the names, and the cluster ID
 * is a hash of the members, so the same members always produce the same record.
 */
export async function foundingRecord(
  statuses: readonly Pick<ApiStatus, 'name' | 'peer_address' | 'incarnation'>[],
): Promise<ApiBootstrap> {
  const founders = statuses
    .map(({ name, peer_address, incarnation }) => ({ name, peer_address, incarnation }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((initialMember, index) => ({ id: index + 1, ...initialMember }));
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(JSON.stringify(founders)));
  return { cluster_id: new Uint8Array(digest, 0, 8).toHex(), founders };
}

function findDisagreement(members: readonly Responder[]): string | null {
  const held = new Map<string, string>();
  for (const { endpoint, status } of members) {
    for (const property of ['incarnation', 'name', 'peer_address'] as const) {
      const holder = held.get(`${property} ${status[property]}`);
      if (holder !== undefined)
        return `${holder} and ${endpoint} have the same ${property.replace('_', ' ')}, '${status[property]}'`;
      held.set(`${property} ${status[property]}`, endpoint);
    }
  }
  const [first, ...others] = members.filter(({ status }) => status.initial_cluster !== undefined);
  for (const other of others) {
    if (listOf(first!) !== listOf(other)) {
      return (
        `${first!.endpoint} is configured to bootstrap with ${listOf(first!)}, but ${other.endpoint} with ` +
        `${listOf(other)}; give all members the same --initial-cluster`
      );
    }
  }
  const [granted, ...rest] = members.filter(({ status }) => status.cluster_id !== undefined);
  for (const other of rest) {
    if (other.status.cluster_id !== granted!.status.cluster_id) {
      return `${granted!.endpoint} belongs to cluster ${granted!.status.cluster_id}, ${other.endpoint} to cluster ${other.status.cluster_id}`;
    }
  }
  return null;
}

function listOf({ status }: Responder): string {
  return (status.initial_cluster ?? []).join(',');
}

function unknownMemberMessage(endpoint: string, unknownMember: ApiStatus, member: ApiStatus): string {
  const holder = member.members?.find(
    ({ name, peer_address }) => name === unknownMember.name || peer_address === unknownMember.peer_address,
  );
  const remedy =
    holder === undefined
      ? 'start it with --join'
      : `remove ${holder.id} first, or start it with --join and --replace ${holder.id}`;
  return (
    `'${unknownMember.name}' at ${endpoint} has no data and is not an initial member of cluster ` +
    `${member.cluster_id}, to which '${member.name}' belongs: ${remedy}`
  );
}

function refuse(message: string): BootstrapStep {
  return { kind: 'Refuse', message };
}

function nameOf({ endpoint, name, why }: InitialMemberView): string {
  const initialMember = name === undefined ? endpoint : `'${name}' at ${endpoint}`;
  return why === undefined ? initialMember : `${initialMember} (${why})`;
}

async function view(
  client: Client,
  initialMember: InitialMember,
  signal: AbortSignal | undefined,
): Promise<InitialMemberView> {
  try {
    return { ...initialMember, status: await client.at(initialMember.endpoint).status({ signal, timeoutMs: 1_000 }) };
  } catch (error) {
    if (error instanceof QuorateError && isTransientError(error)) {
      const why = error.message.replace(/^no member answered: /, '').replace(`${initialMember.endpoint}: `, '');
      return { ...initialMember, status: null, why };
    }
    throw error;
  }
}

/**
 * Sends the record to a member. A rejection is ignored, because the member's next status explains the conflict in more
 * detail.
 */
async function send(member: Client, record: ApiBootstrap, signal: AbortSignal | undefined): Promise<void> {
  try {
    await member.bootstrap(record, { signal, timeoutMs: 5_000 });
  } catch (error) {
    const isSettled = error instanceof QuorateError && (error.code === 'grant_conflict' || error.code === 'not_parked');
    if (!isSettled && !(error instanceof QuorateError && isTransientError(error))) throw error;
  }
}
