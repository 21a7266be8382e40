/** Evaluates node selectors, affinities and tolerations against Node objects, as the scheduler does. */

import * as z from 'zod';
import type { Node } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/types.ts';
import { nodeView } from '../pods/pod-view.ts';

/** The fields of a pod spec or of `spec.scheduling` that select nodes. */
type NodeChoice = {
  readonly nodeSelector?: Readonly<Record<string, string>> | undefined;
  readonly affinity?:
    | { readonly nodeAffinity?: { readonly requiredDuringSchedulingIgnoredDuringExecution?: unknown } | undefined }
    | undefined;
};

/** Whether the node accepts such a pod, apart from its capacity and its other pods. */
export function isSuitable(
  node: Stored<Node>,
  pod: NodeChoice & { readonly tolerations?: readonly object[] | undefined },
): boolean {
  const { isReady, isCordoned } = nodeView(node.metadata.name, node);
  const toleratesAll = (node.spec?.taints ?? []).every((taint) => isTolerated(taint, pod.tolerations ?? []));
  return isReady && !isCordoned && toleratesAll && isSelected(node, pod);
}

export function isSelected({ metadata }: Node, { nodeSelector = {}, affinity }: NodeChoice): boolean {
  const labels = metadata?.labels ?? {};
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  return Object.entries(nodeSelector).every(([key, value]) => labels[key] === value) && selects(required, labels);
}

type Taint = { readonly key: string; readonly value?: string; readonly effect: string };
type Toleration = {
  readonly key?: string;
  readonly operator?: string;
  readonly value?: string;
  readonly effect?: string;
};

function isTolerated(taint: Taint, tolerations: readonly Toleration[]): boolean {
  if (taint.effect === 'PreferNoSchedule') return true;
  return tolerations.some(
    ({ key, operator, value, effect }) =>
      (effect === undefined || effect === '' || effect === taint.effect) &&
      (key === undefined || key === '' || key === taint.key) &&
      (operator === 'Exists' || (value ?? '') === (taint.value ?? '')),
  );
}

export const expressionSchema = z.object({
  key: z.string(),
  operator: z.string(),
  values: z.array(z.string()).nullish(),
});
const termSchema = z.object({
  matchExpressions: z.array(expressionSchema).nullish(),
  matchFields: z.array(z.unknown()).nullish(),
});
const selectorSchema = z.object({ nodeSelectorTerms: z.array(termSchema) });

type Expression = z.output<typeof expressionSchema>;

/**
 * Whether a node selector matches these labels, as in the scheduler. Field comparisons are not supported and never
 * match. Neither does a malformed selector, which the CRD accepts.
 */
export function selects(selector: unknown, labels: Readonly<Record<string, string>>): boolean {
  return parseSelector(selector)(labels);
}

/** Like `selects`, for use on many nodes. */
export function parseSelector(selector: unknown): (labels: Readonly<Record<string, string>>) => boolean {
  if (selector === undefined || selector === null) return () => true;
  const terms = selectorSchema.safeParse(selector).data?.nodeSelectorTerms ?? [];
  return (labels) =>
    terms.some(
      ({ matchExpressions, matchFields }) =>
        (matchFields ?? []).length === 0 && (matchExpressions ?? []).every((expression) => holds(expression, labels)),
    );
}

export function holds({ key, operator, values }: Expression, labels: Readonly<Record<string, string>>): boolean {
  const value = labels[key];
  switch (operator) {
    case 'In':
      return value !== undefined && (values ?? []).includes(value);
    case 'NotIn':
      return value === undefined || !(values ?? []).includes(value);
    case 'Exists':
      return value !== undefined;
    case 'DoesNotExist':
      return value === undefined;
    case 'Gt':
      return parseInteger(value) > parseInteger(values?.[0]);
    case 'Lt':
      return parseInteger(value) < parseInteger(values?.[0]);
    default:
      return false;
  }
}

/** Returns NaN for any other text, so that every comparison fails. */
function parseInteger(text = ''): number {
  return /^\d+$/.test(text) ? Number(text) : Number.NaN;
}
