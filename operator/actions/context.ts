/** The dependencies and possible outcomes of actions. */
import type { KubeApi } from '../kube/types.ts';
import type { Members } from '../members/types.ts';
import type { LeaseDeadline } from './lease-deadline.ts';

export type ActionContext = { readonly api: KubeApi; readonly members: Members; readonly deadline: LeaseDeadline };

export type Outcome =
  | { readonly kind: 'Done' }
  /** The action was based on an outdated observation of the cluster. */
  | { readonly kind: 'Superseded'; readonly why: string }
  /** A PodDisruptionBudget or a member does not allow the action right now. */
  | { readonly kind: 'Refused'; readonly why: string };
