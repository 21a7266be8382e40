/** Routes for status, bootstrap, membership and leadership, used by the operator and `quorate member`. */

import * as z from 'zod';
import type { ApiLeaderView } from '../../../client/api/leader-view.ts';
import type {
  ApiAddMember,
  ApiAddMemberResponse,
  ApiBootstrap,
  ApiCluster,
  ApiConfigResponse,
  ApiExpected,
  ApiJoin,
  ApiOk,
  ApiRecover,
  ApiReplaceVoters,
  ApiTransfer,
  ApiTransferResponse,
} from '../../../client/api/membership.ts';
import { etcdClusterId } from '../../store/cluster/index.ts';
import type { MembershipChange } from '../../store/types.ts';
import { withFewIssues } from '../json/list-schema.ts';
import { bootstrapToJson, membershipToJson, statusToJson } from '../json/status-json.ts';
import { readBodyAs } from '../server/body.ts';
import { invalid } from '../server/errors.ts';
import type { Exchange } from '../server/exchange.ts';
import { requestOptions, requestParameters } from '../server/request-options.ts';

const noParameters: ReadonlySet<string> = new Set();
const commonParameters: ReadonlySet<string> = new Set(requestParameters);

const memberId = z.int().min(1);
const name = z.string().min(1).max(253);
const address = z.string().min(1).max(512);
const incarnation = z.string().regex(/^[0-9a-f]{32}$/, 'must be 32 hexadecimal digits');
const clusterId = z
  .string()
  .regex(/^[0-9a-f]{16}$/, 'must be 16 hexadecimal digits')
  .refine((id) => !/^0+$/.test(id), 'must not be zero');
const expected_config_index = z.int().min(0).exactOptional();

const bodies = {
  bootstrap: z
    .strictObject({
      cluster_id: clusterId,
      founders: withFewIssues(
        z
          .array(z.strictObject({ id: memberId, name, peer_address: address, incarnation }))
          .min(1)
          .max(15),
      ),
      snapshot_path: z.string().min(1).max(4096).exactOptional(),
      snapshot_sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/, 'must be 64 hexadecimal digits')
        .exactOptional(),
      restored_at_ms: z.int().exactOptional(),
      standby: z.literal(true).exactOptional(),
    })
    .refine(
      (body) => !body.standby || body.snapshot_path === undefined,
      'a standby cannot start from a snapshot',
    ) satisfies z.ZodType<ApiBootstrap>,
  join: z.strictObject({
    cluster_id: clusterId,
    member_id: memberId,
    incarnation,
    peers: withFewIssues(z.array(z.strictObject({ id: memberId, peer_address: address, incarnation })).min(1)),
  }) satisfies z.ZodType<ApiJoin>,
  recover: z.strictObject({
    cluster_id: clusterId,
    nonce: z.string().min(1).max(255),
  }) satisfies z.ZodType<ApiRecover>,
  addMember: z.strictObject({
    name,
    peer_address: address,
    incarnation,
    expected_config_index,
  }) satisfies z.ZodType<ApiAddMember>,
  expected: z.strictObject({ expected_config_index }) satisfies z.ZodType<ApiExpected>,
  replaceVoters: z.strictObject({
    voters: withFewIssues(z.array(memberId).min(1)),
    expected_config_index,
  }) satisfies z.ZodType<ApiReplaceVoters>,
  nothing: z.strictObject({}),
  transfer: z.strictObject({ to: memberId.exactOptional() }) satisfies z.ZodType<ApiTransfer>,
};

export async function status(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const disk = exchange.api.disk();
  const certificates = exchange.api.certificates().map(({ use, notAfterMs, problem, warning }) => ({
    use,
    not_after_ms: notAfterMs,
    ...(problem !== null && { problem }),
    ...(warning !== null && { warning }),
  }));
  exchange.json(200, {
    ...statusToJson(await exchange.api.member.status()),
    ...(disk === null ? {} : { disk_free_bytes: disk.freeBytes, disk_size_bytes: disk.sizeBytes }),
    ...(certificates.length === 0 ? {} : { certificates }),
  });
}

export async function cluster(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(commonParameters), exchange);
  const { clusterId: cluster_id, membership } = await exchange.member.perform('cluster', options);
  const response: ApiCluster = { cluster_id, ...membershipToJson(membership) };
  if (membership.etcdCluster) response.etcd_cluster_id = etcdClusterId({ clusterId: cluster_id, membership });
  exchange.json(200, response);
}

export async function leaderView(exchange: Exchange): Promise<void> {
  const view = await exchange.member.perform('leaderView', requestOptions(exchange.query(commonParameters), exchange));
  const response: ApiLeaderView = {
    member_id: view.memberId,
    uptime_seconds: view.uptimeSeconds,
    peers: view.peers.map(({ id, lastContactMs, roundTripMs }) => ({
      id,
      last_contact_ms: lastContactMs,
      round_trip_ms: roundTripMs,
    })),
  };
  exchange.json(200, response);
}

export async function bootstrap(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const body = await readBodyAs(exchange, bodies.bootstrap);
  const record = await exchange.member.perform('bootstrap', {
    clusterId: body.cluster_id,
    founders: body.founders.map((initialMember) => ({
      id: initialMember.id,
      name: initialMember.name,
      peerAddress: initialMember.peer_address,
      incarnation: initialMember.incarnation,
    })),
    snapshotPath: body.snapshot_path ?? null,
    ...(body.snapshot_sha256 === undefined ? {} : { snapshotSha256: body.snapshot_sha256 }),
    ...(body.restored_at_ms === undefined ? {} : { restoredAtMs: body.restored_at_ms }),
    ...(body.standby ? { isStandby: true } : {}),
  });
  exchange.json(200, bootstrapToJson(record));
}

export async function join(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const body = await readBodyAs(exchange, bodies.join);
  await exchange.member.perform('join', {
    clusterId: body.cluster_id,
    memberId: body.member_id,
    incarnation: body.incarnation,
    peers: body.peers.map((peer) => ({ id: peer.id, peerAddress: peer.peer_address, incarnation: peer.incarnation })),
  });
  exchange.json(200, ok);
}

export async function recover(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  const body = await readBodyAs(exchange, bodies.recover);
  await exchange.member.perform('recover', { clusterId: body.cluster_id, nonce: body.nonce });
  exchange.json(200, ok);
}

/**
 * Announces a shutdown of all members, so that the preStop hook does not wait to preserve quorum. Also works on a
 * parked member (one that is not participating in a cluster), because it is stopped too.
 */
export async function stopTogether(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  await readBodyAs(exchange, bodies.nothing, {});
  exchange.member.require('administer');
  exchange.api.drain.stopTogether();
  exchange.json(200, ok);
}

/** Reports that a quorum serves without this member, which a member without peers cannot find out. */
export async function quorumElsewhere(exchange: Exchange): Promise<void> {
  exchange.query(noParameters);
  await readBodyAs(exchange, bodies.nothing, {});
  exchange.member.require('administer');
  exchange.api.mover.noteQuorumElsewhere();
  exchange.json(200, ok);
}

export async function addMember(exchange: Exchange): Promise<void> {
  const body = await readBodyAs(exchange, bodies.addMember);
  const change = {
    kind: 'AddLearner',
    name: body.name,
    peerAddress: body.peer_address,
    incarnation: body.incarnation,
  } as const;
  const { id, configIndex } = await changeMembership(exchange, change, body.expected_config_index);
  const response: ApiAddMemberResponse = { id, config_index: configIndex };
  exchange.json(200, response);
}

export async function promoteMember(exchange: Exchange, parameters: Readonly<Record<string, string>>): Promise<void> {
  const id = memberIdOf(parameters);
  const body = await readBodyAs(exchange, bodies.expected, {});
  sendConfig(exchange, await changeMembership(exchange, { kind: 'Promote', id }, body.expected_config_index));
}

export async function removeMember(exchange: Exchange, parameters: Readonly<Record<string, string>>): Promise<void> {
  const id = memberIdOf(parameters);
  const body = await readBodyAs(exchange, bodies.expected, {});
  sendConfig(exchange, await changeMembership(exchange, { kind: 'Remove', id }, body.expected_config_index));
}

export async function replaceVoters(exchange: Exchange): Promise<void> {
  const body = await readBodyAs(exchange, bodies.replaceVoters);
  if (new Set(body.voters).size !== body.voters.length) throw invalid('body.voters lists a member twice');
  sendConfig(
    exchange,
    await changeMembership(exchange, { kind: 'ReplaceVoters', voters: body.voters }, body.expected_config_index),
  );
}

export async function transferLeader(exchange: Exchange): Promise<void> {
  const options = requestOptions(exchange.query(commonParameters), exchange);
  const body = await readBodyAs(exchange, bodies.transfer, {});
  const response: ApiTransferResponse = {
    leader: await exchange.member.perform('transferLeader', body.to ?? null, options),
  };
  exchange.json(200, response);
}

const ok: ApiOk = { ok: true };

function changeMembership(
  exchange: Exchange,
  change: MembershipChange,
  expected: number | undefined,
): Promise<{ readonly id: number; readonly configIndex: number }> {
  const options = requestOptions(exchange.query(commonParameters), exchange);
  return exchange.member.perform('changeMembership', change, expected ?? null, options);
}

function sendConfig(exchange: Exchange, { configIndex }: { readonly configIndex: number }): void {
  const response: ApiConfigResponse = { config_index: configIndex };
  exchange.json(200, response);
}

function memberIdOf(parameters: Readonly<Record<string, string>>): number {
  const id = /^[1-9]\d{0,15}$/.test(parameters['id'] ?? '') ? Number(parameters['id']) : Number.NaN;
  if (Number.isSafeInteger(id)) return id;
  throw invalid(`the member ID in the path is '${parameters['id']}'; it must be a positive integer`);
}
