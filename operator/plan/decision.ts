/**
 * The result of evaluating the rules: at most one action on members, pods or volumes, and the desired child objects.
 */

import type { SetName } from '../api/names.ts';
import type { LabelSelector } from '../api/network-policy.ts';
import type { DiskAffinity, ProvenTemplate } from '../observe/types.ts';
import type { Action } from './actions.ts';

export type Decision = {
  /** The action for this reconciliation; null if the cluster is waiting or idle. */
  readonly action: Action | null;
  /**
   * The actions that rules requested but whose last attempt did not succeed. The reconciler retries them when it has no
   * other action.
   */
  readonly skipped: readonly PlannedAction[];
  readonly plan: Plan;
  /** The reasons and blockers in `plan` that are exempt from `spec.progressDeadlineSeconds`. */
  readonly withoutDeadline: readonly string[];
  readonly desired: DesiredState;
  /** When to reconcile again if nothing changes; null to wait for a change in Kubernetes or the next resync. */
  readonly requeueAfterMs: number | null;
};

export type PlannedAction = { readonly action: Action } & Pick<Plan, 'subject' | 'reason'>;

/** The plan that users see as `status.plan`. */
export type Plan = {
  /** The kind of action, `Wait` or `Steady`. */
  readonly action: string;
  /** The affected member, pod or volume; empty if there is none. */
  readonly subject: string;
  /** Why this is the next step. */
  readonly reason: string;
  /** What prevents progress; empty if nothing does. */
  readonly blockers: readonly string[];
};

/** The template to save as proven, and whether the StatefulSet holds it instead of the new one. */
export type TemplateChoice = {
  readonly proven: ProvenTemplate;
  readonly holdsProven: boolean;
  /** Set for read replicas if only the voters have proven the template. */
  readonly isBorrowed?: boolean;
};

/** The inputs to the child objects other than the spec. */
export type DesiredState = {
  readonly image: string;
  /** A StatefulSet without an entry has no proven template, and holds the new one. */
  readonly templates?: Readonly<Partial<Record<SetName, TemplateChoice>>>;
  /** Set while a Job should test the new template: `status.rollout.revision`. */
  readonly revisionToTest?: string;
  /** Makes the Job ask an autoscaler for a node that fits the next voter's whole pod, and can attach its disk. */
  readonly nodeToRequest?: { readonly diskAffinity?: DiskAffinity | undefined } | undefined;
  /** Whether new voter pods are initial members with empty volumes, which can still choose any node. */
  readonly placesInitialVoters?: boolean;
  /** The initial size of each StatefulSet. Only `ScaleSet` resizes an existing one. */
  readonly setReplicas: Readonly<Record<SetName, number>>;
  /** The PodDisruptionBudget's `minAvailable`; null for no budget. */
  readonly minAvailable: number | null;
  /**
   * The desired role label by pod name; null for no label. Unlisted pods keep their label, because their role is
   * unknown.
   */
  readonly roleLabels: Readonly<Record<string, 'voter' | 'learner' | null>>;
  /** The StatefulSets whose pods the policy NAME-default-access selects; empty for no policy. */
  readonly defaultAccess: readonly SetName[];
  /** The pod selectors of users' policies, beside each of which a policy admits the cluster's own traffic. */
  readonly isolatingSelectors: readonly LabelSelector[];
  /** Whether the client Service is a ClusterIP for now, whatever the spec says. */
  readonly withholdsExternalService: boolean;
  /** The leader's pod name for the leader EndpointSlice; null if unknown. */
  readonly leaderPod: string | null;
  /** The URL from which initial members fetch the snapshot restored from an archive; null until it is available. */
  readonly snapshotUrl: string | null;
  /** Set while the check for existing backups must run. No member and no restore may start before it has passed. */
  readonly checksBackups?: true;
  /** Set if only Jobs may be written, because other objects would displace those that a tool may still restore. */
  readonly writesOnlyJobs?: true;
  /** Set if the StatefulSets must be neither created nor changed. */
  readonly withholdsSets?: true;
  /**
   * Whether child objects may be written. False while the cluster is paused or being deleted, or while it is unclear
   * which cluster the pods and volumes belong to.
   */
  readonly mayApply: boolean;
};
