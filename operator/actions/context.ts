/** What is needed to carry out acts, and how an act can end. */
import type { KubeApi } from '../kube/types.ts';
import type { Members } from '../members/types.ts';
import type { Fence } from './fence.ts';

export type ActionContext = { readonly api: KubeApi; readonly members: Members; readonly fence: Fence };

export type Outcome =
  | { readonly kind: 'Done' }
  /** The view on which the act was decided does not hold any more. */
  | { readonly kind: 'Superseded'; readonly why: string }
  /** A budget or a member has said that the act must not be done at present. */
  | { readonly kind: 'Refused'; readonly why: string };
