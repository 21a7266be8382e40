/**
 * Builds the Kubernetes events for resource writes. A reconciliation emits one event for each kind of write, regardless
 * of the number of objects. Pure.
 */

import { labels } from '../api/names.ts';
import { type RefusedWrite, refusalWithAdvice } from '../api/refused-write.ts';
import { listed, sentence, verb } from '../api/sentence.ts';
import type { RaftClusterStatus } from '../api/types.ts';
import { endpointSliceKind } from '../kube/kinds.ts';
import type { ActionEvent } from '../plan/actions.ts';
import type { ChildWrite } from './children.ts';
import {
  type CompletedWrite,
  objectOf,
  type ResourceWrite,
  type RoleLabel,
  type SecretIssue,
} from './resource-writes.ts';

/** The events for completed writes, in write order. */
export function writeEvents(done: readonly CompletedWrite[]): readonly ActionEvent[] {
  const byVerb = Map.groupBy(done, (write) => write.verb);
  return [...byVerb].flatMap(([of, writes]) => {
    const build = eventBuilders[of] as (writes: readonly CompletedWrite[]) => ActionEvent | null;
    return build(writes) ?? [];
  });
}

/** The event for a refused write, with the API server's message and advice. */
export function refusedWriteEvent(refused: RefusedWrite): ActionEvent {
  return { type: 'Warning', reason: 'WriteRefused', message: refusalWithAdvice(refused) };
}

export function expiringCaEvent(cluster: string, secret: string, notAfter: string): ActionEvent {
  const message =
    `The CA in Secret ${secret} expires at ${notAfter}, and the operator does not own it. Renew the CA, or let the ` +
    `operator rotate it by adding the label ${labels.cluster}=${cluster}.`;
  return { type: 'Warning', reason: 'CaExpiring', message };
}

/** The event for objects that an admission webhook modified during the write. */
export function mutatedEvent(writes: readonly ChildWrite[]): ActionEvent {
  const message =
    'An admission webhook or policy modified these objects, and the operator keeps the changes: ' +
    `${listed(writes.map(withFields))}`;
  return { type: 'Warning', reason: 'ObjectsAltered', message: sentence(message) };
}

/**
 * The event for a leader change. The message contains only the leader's name, so repeated changes aggregate into one
 * event per member.
 */
export function leaderEvent(leader: string): ActionEvent {
  return normal('LeaderChanged', `${leader} is the leader`);
}

/**
 * Reasons of the Stalled condition that need no event here. The action that records such a problem in the status
 * already emits an event.
 */
const reportedByAction: readonly string[] = ['QuorumLost', 'MembersDiffer', 'NoQuorumAgrees'];

/** The event for a cluster that needs user intervention; null unless the condition or its cause is new. */
export function stalledEvent(before: RaftClusterStatus, after: RaftClusterStatus): ActionEvent | null {
  const [was, is] = [before, after].map(({ conditions }) =>
    conditions?.find(({ type, status }) => type === 'Stalled' && status === 'True'),
  );
  if (is === undefined || is.reason === was?.reason || reportedByAction.includes(is.reason)) return null;
  return { type: 'Warning', reason: is.reason, message: is.message };
}

type WriteOf<Verb extends CompletedWrite['verb']> = Verb extends ChildWrite['verb']
  ? ChildWrite
  : Extract<CompletedWrite, { verb: Verb }>;

/** An event builder for each kind of write. A missing one does not compile. */
const eventBuilders: {
  readonly [Verb in CompletedWrite['verb']]: (writes: readonly WriteOf<Verb>[]) => ActionEvent | null;
} = {
  Issue: (writes) => normal('SecretsIssued', `Issued ${listed(writes.flatMap(secretsOf))}`),
  Create: (writes) => normal('ObjectsCreated', `Created ${listed(writes.map(nameOf))}`),
  Reuse: (writes) => {
    const objects = writes.flatMap(({ kind, names }) => names.map((name) => `${kind} ${name}`));
    return normal('ObjectsChanged', `Kept and reconciled the existing ${listed(objects)}`);
  },
  // Omit updates to the leader Service: elections cause them, and the LeaderChanged event already reports elections.
  Change: (writes) => {
    const reportable = writes.filter(({ kind }) => kind.kind !== endpointSliceKind.kind);
    return reportable.length === 0 ? null : normal('ObjectsChanged', `Updated ${listed(reportable.map(withFields))}`);
  },
  PutBack: (writes) => ({
    type: 'Warning',
    reason: 'ObjectsPutBack',
    message: sentence(`Reverted external changes to ${listed(writes.map(withFields))}`),
  }),
  Delete: (writes) => normal('ObjectsDeleted', `Deleted ${listed(writes.map(nameOf))}: no longer needed`),
  Detach: (writes) => normal('ObjectsChanged', `Applied deletion protection to ${listed(writes.map(nameOf))}`),
  Annotate: (writes) => normal('ObjectsChanged', `Applied commonMetadata to ${listed(writes.map(nameOf))}`),
  Label: (writes) => normal('PodsLabelled', `Labeled pods for the PodDisruptionBudget: ${listed(rolesOf(writes))}`),
};

function normal(reason: string, text: string): ActionEvent {
  return { type: 'Normal', reason, message: sentence(text) };
}

function nameOf(write: ResourceWrite): string {
  const { kind, name } = objectOf(write);
  return `${kind} ${name}`;
}

function secretsOf({ names }: SecretIssue): readonly string[] {
  return names.map((name) => `Secret ${name}`);
}

/** The maximum number of fields to list in an event. */
const MOST_FIELDS = 3;

/** Names the object and its differing fields. If no field is listed, the write only removes fields. */
function withFields(write: ChildWrite): string {
  const { fields } = write;
  if (fields.length === 0) return nameOf(write);
  const more = fields.length - MOST_FIELDS;
  return `${nameOf(write)} (${fields.slice(0, MOST_FIELDS).join(', ')}${more > 0 ? ` and ${more} more` : ''})`;
}

function rolesOf(writes: readonly RoleLabel[]): readonly string[] {
  return [...Map.groupBy(writes, ({ role }) => role)].map(([role, pods]) => {
    const names = pods.map(({ pod }) => pod.name);
    return (
      `${names.join(', ')} as ` +
      `${role === null ? verb(names, 'a non-member', 'non-members') : verb(names, `a ${role}`, `${role}s`)}`
    );
  });
}
