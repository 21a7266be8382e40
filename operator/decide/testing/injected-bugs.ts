/** Injected bugs: variants of `decide` with one defect each. They show that the checks in invariants.ts can fail. */
import type { Observed, Slot } from '../../observe/types.ts';
import { decide } from '../decide.ts';
import type { Action } from '../types.ts';
import { viewOf } from '../view/cluster-view.ts';
import type { Decide } from './model-checker.ts';

export type Bug = {
  readonly name: string;
  /** Creates a fresh faulty `decide` for each run, because some are stateful. */
  readonly make: () => Decide;
  /** The failure that the checks must report. */
  readonly caught: RegExp;
};

export const bugs: readonly Bug[] = [
  {
    name: 'decides on a cached configuration',
    make: () => {
      let kept: Observed['configuration'] = null;
      return ({ observed }) => {
        kept ??= observed.configuration;
        return decide(viewOf({ ...observed, configuration: kept }));
      };
    },
    caught: /old view|without a quorum|counts/,
  },
  {
    name: 'bootstraps again when the status is empty, ignoring volumes and members',
    make:
      () =>
      ({ observed }) =>
        decide(
          viewOf(
            observed.cluster.status.hasFormed === true
              ? observed
              : { ...observed, configuration: null, slots: observed.slots.map(withoutClusterId) },
          ),
        ),
    caught: /formed beside|no rest/,
  },
  {
    name: 'scales down the StatefulSet before it removes the member',
    make: () =>
      changing((action, observed) => {
        const live = observed.sets.Voters;
        if (action.kind !== 'RemoveMember' || live === null || observed.cluster.status.replacing !== undefined)
          return action;
        const { resourceVersion } = live;
        return { kind: 'ScaleSet', set: 'Voters', replicas: live.replicas - 1, start: 0, resourceVersion };
      }),
    caught: /ordinal of member|takes the quorum/,
  },
  {
    name: 'deletes the volume before the member is removed',
    make: () =>
      changing((action, observed) => {
        const volume = observed.slots.find(
          (slot) => action.kind === 'RemoveMember' && slot.name === action.name,
        )?.volume;
        if (action.kind !== 'RemoveMember' || volume?.incarnation !== action.incarnation) return action;
        return { kind: 'DeleteVolume', volume, incarnation: action.incarnation, clusterId: '' };
      }),
    caught: /destroyed, whose member counts/,
  },
  {
    name: 'restarts a member before the previous one has recovered',
    make: () => (view) => {
      const { observed } = view;
      const decision = decide(view);
      const next = observed.slots.find(
        ({ pod, set }) =>
          set === 'Voters' && pod?.isReady === true && pod.templateHash !== observed.templateHashes.Voters,
      );
      const isWaiting =
        decision.action === null && decision.plan.blockers.some((blocker) => /rollout is waiting/.test(blocker));
      return isWaiting && next?.pod != null ? { ...decision, action: { kind: 'DeletePod', pod: next.pod } } : decision;
    },
    caught: /takes the quorum/,
  },
  {
    name: 'removes a healthy member while a remaining one is down',
    make: () => (view) => {
      const { observed } = view;
      const decision = decide(view);
      const { configuration } = observed;
      const name = /(\S+) is not removed yet: the remaining voter/.exec(decision.plan.blockers.join('; '))?.[1];
      const member = configuration?.members.find((one) => one.name === name);
      if (decision.action !== null || configuration === null || member === undefined) return decision;
      const { id: memberId, incarnation } = member;
      const expectedConfigIndex = configuration.config_index;
      return {
        ...decision,
        action: { kind: 'RemoveMember', memberId, name: member.name, incarnation, expectedConfigIndex },
      };
    },
    caught: /is scaled away, though|the leader is removed/,
  },
  {
    name: 'does not count the learners that it has added',
    make:
      () =>
      ({ observed }) =>
        decide(
          viewOf({
            ...observed,
            configuration:
              observed.configuration === null
                ? null
                : {
                    ...observed.configuration,
                    members: observed.configuration.members.filter(({ role }) => role === 'Voter'),
                  },
          }),
        ),
    caught: /learners are being added|name is held/,
  },
  {
    name: 'sends the bootstrap record before it is stored in the status',
    make: () =>
      changing((action, observed) =>
        action.kind === 'Record' && action.status.founding !== undefined
          ? {
              kind: 'Bootstrap',
              record: { ...action.status.founding, cluster_id: '1' } as never,
              slots: observed.slots.map(({ name }) => name),
            }
          : action,
      ),
    caught: /not written down/,
  },
  {
    name: 'recovers while other members may still run',
    make: () => (view) => {
      const { observed } = view;
      const survivor = observed.cluster.status.quorumRecovery?.survivor;
      if (survivor === undefined) return decide(view);
      return decide(
        viewOf({
          ...observed,
          slots: observed.slots.map((slot) => (slot.name === survivor ? slot : { ...slot, pod: null, report: null })),
        }),
      );
    },
    caught: /may still run/,
  },
  {
    name: 'treats an inconsistent member as healthy',
    make:
      () =>
      ({ observed }) =>
        decide(viewOf({ ...observed, comparison: { kind: 'Equal' } })),
    caught: /one that differs|keys differ|keys are right|takes the quorum/,
  },
  {
    name: 'repeats an action forever',
    make: () => (view) => ({
      ...decide(view),
      action: {
        kind: 'Record',
        status: { learners: Number(view.status.learners ?? 0) + 1 },
        event: { type: 'Normal', reason: 'Again', message: 'The same once more' },
      },
    }),
    caught: /no rest/,
  },
];

function changing(change: (action: Action, observed: Observed) => Action): Decide {
  return (view) => {
    const { observed } = view;
    const decision = decide(view);
    return decision.action === null ? decision : { ...decision, action: change(decision.action, observed) };
  };
}

function withoutClusterId(slot: Slot): Slot {
  const { report, volume } = slot;
  const marked = volume === null ? null : { ...volume, clusterId: null, memberId: null };
  if (report?.kind !== 'Answered') return { ...slot, volume: marked };
  const { cluster_id: _, founding: __, member_id: ___, ...status } = report.status;
  return {
    ...slot,
    volume: marked,
    report: { kind: 'Answered', status: { ...status, state: 'Parked', reason: 'NoData' } },
  };
}
