/**
 * Writes the Kubernetes events by which the user learns of the upkeep: one sentence a pass for each kind of write,
 * whatever the number of objects. Pure.
 */

import { type RefusedWrite, refusalWithAdvice } from '../api/refused-write.ts';
import { listed, sentence, verb } from '../api/sentence.ts';
import type { RaftClusterStatus } from '../api/types.ts';
import type { ActionEvent } from '../decide/types.ts';
import { endpointSliceKind } from '../kube/kinds.ts';
import type { ChildWrite } from './children.ts';
import { objectOf, type ResourceWrite, type RoleLabel, type SecretIssue } from './resource-writes.ts';

/** The events of what was written, in the order in which it was written. */
export function writeEvents(done: readonly ResourceWrite[]): readonly ActionEvent[] {
  const byVerb = Map.groupBy(done, (write) => write.verb);
  return [...byVerb].flatMap(([of, writes]) => {
    const tell = eventBuilders[of] as (writes: readonly ResourceWrite[]) => ActionEvent | null;
    return tell(writes) ?? [];
  });
}

/** The event of a write that the API server refuses, with its words and with what there is to do. */
export function refusedWriteEvent(refused: RefusedWrite): ActionEvent {
  return { type: 'Warning', reason: 'WriteRefused', message: refusalWithAdvice(refused) };
}

/** The event of objects in which others have the last word while they are written. */
export function mutatedEvent(writes: readonly ChildWrite[]): ActionEvent {
  const message =
    'An admission webhook or policy modified these objects, and the operator keeps the changes: ' +
    `${listed(writes.map(withFields))}`;
  return { type: 'Warning', reason: 'ObjectsAltered', message: sentence(message) };
}

/**
 * The event of a new leader. It holds the name alone, so that leadership that goes to and fro is counted in one event
 * for each member.
 */
export function leaderEvent(leader: string): ActionEvent {
  return normal('LeaderChanged', `${leader} is the leader`);
}

/** Reasons that are not told here: the act that notes them in the status tells them. */
const reportedByAction: readonly string[] = ['QuorumLost', 'MembersDiffer', 'NoQuorumAgrees'];

/** The event of a cluster that stays as it is until its user does something; null unless that, or its cause, is new. */
export function stalledEvent(before: RaftClusterStatus, after: RaftClusterStatus): ActionEvent | null {
  const [was, is] = [before, after].map(({ conditions }) =>
    conditions?.find(({ type, status }) => type === 'Stalled' && status === 'True'),
  );
  if (is === undefined || is.reason === was?.reason || reportedByAction.includes(is.reason)) return null;
  return { type: 'Warning', reason: is.reason, message: is.message };
}

type WriteOf<Verb extends ResourceWrite['verb']> = Verb extends ChildWrite['verb']
  ? ChildWrite
  : Extract<ResourceWrite, { verb: Verb }>;

/** A sentence for each kind of write; one without a sentence does not compile. */
const eventBuilders: {
  readonly [Verb in ResourceWrite['verb']]: (writes: readonly WriteOf<Verb>[]) => ActionEvent | null;
} = {
  Issue: (writes) => normal('SecretsIssued', `Issued ${listed(writes.flatMap(secretsOf))}`),
  Create: (writes) => normal('ObjectsCreated', `Created ${listed(writes.map(nameOf))}`),
  // A change of the leader's Service is left out: it follows an election, which is told as LeaderChanged.
  Change: (writes) => {
    const told = writes.filter(({ kind }) => kind.kind !== endpointSliceKind.kind);
    return told.length === 0 ? null : normal('ObjectsChanged', `Updated ${listed(told.map(withFields))}`);
  },
  PutBack: (writes) => ({
    type: 'Warning',
    reason: 'ObjectsPutBack',
    message: sentence(`Reverted external changes to ${listed(writes.map(withFields))}`),
  }),
  Delete: (writes) => normal('ObjectsDeleted', `Deleted ${listed(writes.map(nameOf))}: no longer needed`),
  Label: (writes) => normal('PodsLabelled', `Labeled pods for the PodDisruptionBudget: ${listed(rolesOf(writes))}`),
};

function normal(reason: string, text: string): ActionEvent {
  return { type: 'Normal', reason, message: sentence(text) };
}

function nameOf(write: ChildWrite): string {
  const { kind, name } = objectOf(write);
  return `${kind} ${name}`;
}

function secretsOf({ names }: SecretIssue): readonly string[] {
  return names.map((name) => `Secret ${name}`);
}

/** The most fields that are named: more say no more to a reader. */
const MOST_FIELDS = 3;

/** The object with the fields that differ. One without a field to name has something that shall be removed. */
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
