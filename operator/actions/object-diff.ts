/**
 * Reports whether an object contains its desired state. Extra fields added by the API server are ignored. Extra entries
 * in lists and selectors count as differences, because only the operator should set those. Pure.
 */
import { quantityValue } from '../api/quantity.ts';
import { isFields } from './fields.ts';

export function matchesDesired(actual: unknown, wanted: unknown): boolean {
  return differences(actual, wanted).length === 0;
}

/** Paths of the fields that differ from the desired state, such as `spec.ports[0].port`. */
export function differences(actual: unknown, wanted: unknown, path = '', isQuantity = false): readonly string[] {
  if (wanted === undefined || wanted === null) return [];
  if (Array.isArray(wanted)) {
    const list: readonly unknown[] = Array.isArray(actual) ? actual : [];
    if (list.length !== wanted.length) return [path];
    return wanted.flatMap((entry, index) => differences(list[index], entry, `${path}[${index}]`, isQuantity));
  }
  if (typeof wanted === 'object') {
    if (Object.keys(wanted).length === 0) return [];
    if (!isFields(actual)) return [path];
    return Object.entries(wanted).flatMap(([key, value]) => {
      const below = pathOf(path, key);
      return [
        ...differences(actual[key], value, below, isQuantity || quantityFields.has(key)),
        ...(selectors.has(key) ? additions(actual[key], value).map((added) => pathOf(below, added)) : []),
      ];
    });
  }
  if (wanted === actual) return [];
  // The API server omits empty values.
  if (actual === undefined && (wanted === '' || wanted === false || wanted === 0)) return [];
  return isQuantity && sameQuantity(actual, wanted) ? [] : [path];
}

function pathOf(path: string, key: string): string {
  if (!/^\w+$/.test(key)) return `${path}[${key}]`;
  return path === '' ? key : `${path}.${key}`;
}

/**
 * A merge patch that sets the desired state. It also removes (sets to null) each key that another client added to a
 * selector.
 */
export function withoutAdditions(actual: unknown, wanted: unknown, isSelector = false): unknown {
  if (!isFields(wanted) || !isFields(actual)) return wanted;
  const kept = Object.entries(wanted).map(([key, value]) => [
    key,
    withoutAdditions(actual[key], value, selectors.has(key)),
  ]);
  const taken = isSelector ? additions(actual, wanted).map((key) => [key, null]) : [];
  return Object.fromEntries([...kept, ...taken]);
}

/** Projects an object onto the fields in `wanted`. A list or selector with external additions is returned whole. */
export function partNamedBy(wanted: unknown, actual: unknown): unknown {
  if (Array.isArray(wanted) && Array.isArray(actual) && wanted.length === actual.length) {
    return wanted.map((entry, index) => partNamedBy(entry, actual[index]));
  }
  if (!isFields(wanted) || !isFields(actual)) return actual;
  return Object.fromEntries(
    Object.entries(wanted).map(([key, value]) => [
      key,
      selectors.has(key) ? actual[key] : partNamedBy(value, actual[key]),
    ]),
  );
}

/** Selector fields. An extra key makes them match other pods or none, which leaves a Service without endpoints. */
const selectors: ReadonlySet<string> = new Set(['selector', 'matchLabels', 'nodeSelector']);

function additions(actual: unknown, wanted: unknown): string[] {
  if (!isFields(actual) || !isFields(wanted)) return [];
  return Object.keys(actual).filter((key) => !(key in wanted));
}

/** Fields that hold quantities, where `1Gi` equals `1024Mi`. */
const quantityFields: ReadonlySet<string> = new Set(['requests', 'limits', 'sizeLimit', 'divisor']);

function sameQuantity(actual: unknown, wanted: unknown): boolean {
  const value = quantityValue(String(actual));
  return value !== null && value === quantityValue(String(wanted));
}
