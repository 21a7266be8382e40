/** Injected bugs: variants of `decide` with one defect each. They show that the checks in invariants.ts can fail. */
import type { Observed, ObservedInstance, PodView } from '../../observe/types.ts';
import type { Action } from '../../plan/actions.ts';
import { viewOf } from '../../view/cluster-view.ts';
import { decide } from '../decide.ts';
import type { Decide } from './model-checker.ts';

export type Bug = {
  readonly name: string;
  /** Creates a fresh faulty `decide` for each run, because some are stateful. */
  readonly make: () => Decide;
  /** The initial size that exposes the bug. By default, runs alternate between one and three voters. */
  readonly replicas?: number;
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
    caught: /stale configuration|without a quorum|holds a current member/,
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
              : { ...observed, configuration: null, instances: observed.instances.map(withoutClusterId) },
          ),
        ),
    caught: /is bootstrapped although|no steady state/,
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
    caught: /drops member|loses the quorum/,
  },
  {
    name: 'deletes the volume before the member is removed',
    make: () =>
      changing((action, observed) => {
        const volume = observed.instances.find(
          (instance) => action.kind === 'RemoveMember' && instance.name === action.name,
        )?.volume;
        if (action.kind !== 'RemoveMember' || volume?.incarnation !== action.incarnation) return action;
        return { kind: 'DeleteVolume', volume, incarnation: action.incarnation, clusterId: '' };
      }),
    caught: /deleted although it holds a current member/,
  },
  {
    name: 'restarts a member before the previous one has recovered',
    make: () => (view) => {
      const { observed } = view;
      const decision = decide(view);
      const next = observed.instances.find(
        ({ pod, set }) =>
          set === 'Voters' && pod?.isReady === true && pod.templateHash !== observed.templateHashes.Voters,
      );
      const isWaiting =
        decision.action === null && decision.plan.blockers.some((blocker) => /rollout is waiting/.test(blocker));
      return isWaiting && next?.pod != null ? { ...decision, action: { kind: 'DeletePod', pod: next.pod } } : decision;
    },
    caught: /loses the quorum/,
  },
  {
    name: 'removes a healthy member while a remaining one is down',
    replicas: 5,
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
    caught: /is removed although|the leader is removed/,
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
    caught: /learners are being added|has that name/,
  },
  {
    name: 'sends the bootstrap record before it is stored in the status',
    make: () =>
      changing((action, observed) =>
        action.kind === 'Record' && action.status.founding !== undefined
          ? {
              kind: 'Bootstrap',
              record: { ...action.status.founding, cluster_id: '1' } as never,
              slots: observed.instances.map(({ name }) => name),
            }
          : action,
      ),
    caught: /before it is saved/,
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
          instances: observed.instances.map((instance) =>
            instance.name === survivor ? instance : { ...instance, pod: null, report: null },
          ),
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
    caught: /data differs|correct data is unknown|loses the quorum/,
  },
  {
    name: 'forgets a failed template when its pod is gone',
    make:
      () =>
      ({ observed }) => {
        const { failedTemplate: _, ...status } = observed.cluster.status;
        return decide(viewOf({ ...observed, cluster: { ...observed.cluster, status } }));
      },
    caught: /known to fail/,
  },
  {
    name: 'keeps the replacement timer running while a node is down',
    make: () => seeingPods((pod) => ({ ...pod, node: pod.node === null ? null : { ...pod.node, readySinceMs: 0 } })),
    caught: /a new volume cannot help/,
  },
  {
    name: "overlooks that a member's volume is terminating",
    make: () =>
      seeing((instance, { configuration }) =>
        instance.volume !== null && configuration?.members.some(({ name }) => name === instance.name) === true
          ? {
              ...instance,
              volume: { ...instance.volume, isTerminating: instance.volume.isTerminating && instance.pod === null },
            }
          : instance,
      ),
    caught: /destroys data|only on terminating volumes/,
  },
  {
    name: 'blames the member for an injected container',
    make: () =>
      seeingPods(({ containerProblem, ...pod }) =>
        containerProblem === undefined ? pod : { ...pod, phase: 'Running' },
      ),
    caught: /a new volume cannot help|recovery is offered although/,
  },
  {
    name: 'offers a recovery for members that only have a broken pod',
    make: () =>
      seeing((instance, { configuration }) =>
        configuration === null && instance.report === null && instance.volume?.isTerminating === false
          ? { ...instance, volume: { ...instance.volume, phase: 'Lost' } }
          : instance,
      ),
    caught: /recovery is offered although/,
  },
  {
    name: 'repeats an action forever',
    make: () => (view) => ({
      ...decide(view),
      action: {
        kind: 'Record',
        status: { learners: Number(view.status.learners ?? 0) + 1 },
        event: { type: 'Normal', reason: 'Again', message: 'Repeated' },
      },
    }),
    caught: /no steady state/,
  },
];

/** Decides on a distorted observation. */
function seeing(distort: (instance: ObservedInstance, observed: Observed) => ObservedInstance): Decide {
  return ({ observed }) =>
    decide(viewOf({ ...observed, instances: observed.instances.map((instance) => distort(instance, observed)) }));
}

function seeingPods(distort: (pod: PodView) => PodView): Decide {
  return seeing((instance) => (instance.pod === null ? instance : { ...instance, pod: distort(instance.pod) }));
}

function changing(change: (action: Action, observed: Observed) => Action): Decide {
  return (view) => {
    const { observed } = view;
    const decision = decide(view);
    return decision.action === null ? decision : { ...decision, action: change(decision.action, observed) };
  };
}

function withoutClusterId(instance: ObservedInstance): ObservedInstance {
  const { report, volume } = instance;
  const marked = volume === null ? null : { ...volume, clusterId: null, memberId: null };
  if (report?.kind !== 'Responded') return { ...instance, volume: marked };
  const { cluster_id: _, founding: __, member_id: ___, ...status } = report.status;
  return {
    ...instance,
    volume: marked,
    report: { kind: 'Responded', status: { ...status, state: 'Parked', reason: 'NoData' } },
  };
}
