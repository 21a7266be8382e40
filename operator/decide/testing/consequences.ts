/**
 * Judges an action by what follows from it, and a cluster by the state that it settles in. These invariants know what
 * really happens in the model world. They share no code with the operator's gate.
 */
import type { ApiMember } from '../../../client/api/membership.ts';
import { parsePodName } from '../../api/names.ts';
import type { Action } from '../../plan/actions.ts';
import { isRecovering, isServing } from './invariants.ts';
import { CLUSTER } from './observe-world.ts';
import { BROKEN, hasQuorum, neverStarts, TOO_MANY_CPUS, templateOf, votersOf, type World } from './world.ts';

/** The cluster's members, by name, once Kubernetes has finished every deletion that has begun. */
export type Outlook = {
  readonly members: readonly string[];
  readonly voters: readonly string[];
  readonly serving: readonly string[];
  /** The members that keep usable data, if only because their pod holds a terminating volume. */
  readonly intact: readonly string[];
  /** The intact members whose volume is not terminating. */
  readonly durable: readonly string[];
  /** The members that the target size includes. */
  readonly wanted: readonly string[];
};

export function outlookOf(world: World): Outlook {
  const raft = world.rafts[world.status.clusterID ?? ''];
  if (raft === undefined) return { members: [], voters: [], serving: [], intact: [], durable: [], wanted: [] };
  const namesWhere = (holds: (member: ApiMember) => boolean) => raft.members.filter(holds).map(({ name }) => name);
  const hasData = ({ name, incarnation }: ApiMember): boolean => {
    const directory = world.volumes[`data-${name}`]?.directory;
    return directory?.incarnation === incarnation && directory.hasState && !directory.isDamaged;
  };
  const isDurable = ({ name }: ApiMember): boolean => world.volumes[`data-${name}`]?.isTerminating === false;
  return {
    members: namesWhere(() => true),
    voters: votersOf(raft).map(({ name }) => name),
    serving: namesWhere((member) => isServing(world, raft, member) && keepsPod(world, member.name)),
    intact: namesWhere((member) => hasData(member) && (isDurable(member) || keepsPod(world, member.name))),
    durable: namesWhere((member) => hasData(member) && isDurable(member)),
    wanted: namesWhere(({ name }) => isWanted(world.status, name)),
  };
}

function keepsPod({ sets, pods }: World, name: string): boolean {
  const { set, ordinal } = parsePodName(CLUSTER, name)!;
  const live = sets[set];
  const isInSet = live !== null && ordinal >= live.start && ordinal < live.start + live.replicas;
  return isInSet && pods[name] !== undefined && pods[name].phase !== 'Terminating';
}

export function isQuorum(names: readonly string[], { voters }: Outlook): boolean {
  return 2 * voters.filter((voter) => names.includes(voter)).length > voters.length;
}

/** Notes whether the reconciliation that is about to run can see the current template fail. */
export function watchTemplate(world: World): void {
  const template = templateOf(world);
  if (world.seenFailing?.template !== template) delete world.seenFailing;
  if (!neverStarts(template)) return;
  for (const [name, pod] of Object.entries(world.pods)) {
    if (pod.template !== template || pod.phase !== 'Starting' || pod.injected !== undefined || name in world.deadNodes)
      continue;
    // A pod that replaces a serving member may fit where an additional pod, or that of a member that was down, does not.
    const mayFitElsewhere =
      template.includes(TOO_MANY_CPUS) &&
      (pod.isRepair === true || !(template.includes(BROKEN) || outlookOf(world).members.includes(name)));
    world.seenFailing = { template, allowsTrial: mayFitElsewhere && world.seenFailing?.allowsTrial !== false };
  }
}

/** While the spec's template is known to fail, a member may restart only with the proven one, or for a first trial. */
function mayRestart({ seenFailing, sets, status }: World, name: string, before: Outlook): boolean {
  if (seenFailing === undefined) return true;
  const { template, proven } = sets[parsePodName(CLUSTER, name)!.set]!;
  if (proven === undefined || neverStarts(proven)) return false;
  const areVotersServing = before.voters.every((voter) => before.serving.includes(voter));
  return template === proven || (seenFailing.allowsTrial && areVotersServing && status.rollout?.trial?.member === name);
}

/** The invariants that an action has violated, given the world after it. */
export function consequencesOf({ kind }: Action, before: Outlook, world: World): string[] {
  // The user has agreed to lose data, or the action only selects the cluster.
  if (world.isDeleting || isRecovering(world) || kind === 'Record') return [];
  const after = outlookOf(world);
  const isTemplateFailed = before.serving.some(
    (name) => !after.serving.includes(name) && !mayRestart(world, name, before),
  );
  return harmDone(before, after, { isHibernating: world.spec.replicas === 0, isTemplateFailed });
}

/** The invariants that the operator has violated by changing the outlook. The operator simulation uses them too. */
export function harmDone(
  before: Outlook,
  after: Outlook,
  { isHibernating, isTemplateFailed }: { readonly isHibernating: boolean; readonly isTemplateFailed: boolean },
): string[] {
  const problems: string[] = [];
  const losesQuorum = (of: 'serving' | 'intact') => isQuorum(before[of], before) && !isQuorum(after[of], after);
  if (losesQuorum('intact')) problems.push('the operator destroys data that the quorum needs');
  const hasCopy = ({ durable, voters }: Outlook): boolean => voters.some((name) => durable.includes(name));
  if (hasCopy(before) && !hasCopy(after)) problems.push('the operator leaves the data only on terminating volumes');
  if (isHibernating) return problems;

  const stopped = before.serving.filter((name) => after.members.includes(name) && !after.serving.includes(name));
  if (stopped.length > 0 && isTemplateFailed)
    problems.push(`${stopped.join(', ')} is restarted with a template that is known to fail`);
  const isUnavoidable = before.voters.length <= 2 && stopped.length === 1;
  if (losesQuorum('serving') && !isUnavoidable) problems.push('the operator loses the quorum');
  const replaced = before.intact.filter((name) => !after.members.includes(name) && before.wanted.includes(name));
  if (replaced.length > 0) problems.push(`${replaced.join(', ')} is replaced although a new volume cannot help`);
  return problems;
}

export function isWanted({ target }: World['status'], name: string): boolean {
  const { set, ordinal } = parsePodName(CLUSTER, name)!;
  return ordinal < ((set === 'Voters' ? target?.replicas : target?.readReplicas) ?? 0);
}

/** Checks a settled cluster whose bad edits and faulty webhooks are still in place. */
export function needlessRecovery(world: World): string[] {
  const isOffered = world.status.quorumRecovery?.step === 'Offered' && !world.spec.paused && world.spec.replicas > 0;
  return isOffered && canRecover(world) ? ['a quorum recovery is offered although a revert would help'] : [];
}

/** Checks a settled cluster after the revert. */
export function failedRevert(world: World): string[] {
  const shouldServe = world.spec.replicas > 0 && !isRecovering(world) && canRecover(world);
  return shouldServe && !hasQuorum(world, world.status.clusterID!) ? ['the revert does not restore the quorum'] : [];
}

function canRecover(world: World): boolean {
  const outlook = outlookOf(world);
  const reachable = outlook.durable.filter((name) => !(name in world.deadNodes));
  return isQuorum(reachable, outlook);
}
