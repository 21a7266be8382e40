/** Field schemas that several parts of the spec share. */
import * as z from 'zod';
import { type Rule, rules } from '../rules.ts';

/** A fragment of a core Kubernetes type that is passed through to the pod unchanged. */
export const opaque = z.record(z.string(), z.unknown());
export const text = z.record(z.string(), z.string()).meta({ maxProperties: 64 });

const ownKey =
  "k.startsWith('quorate.dev/') || k == 'app.kubernetes.io/name' || k == 'app.kubernetes.io/instance' || k == 'app.kubernetes.io/managed-by'";
/** The schema for user-supplied labels or annotations. It rejects the keys that are reserved for the operator. */
export function foreignKeys(what: string): typeof text {
  return text.meta(rules(reservedKeysRule(what)));
}

export function reservedKeysRule(field: string): Rule {
  return {
    rule: `self.all(k, !(${ownKey}))`,
    message: `the ${field} quorate.dev/… and app.kubernetes.io/name, instance and managed-by are reserved for the operator`,
  };
}
