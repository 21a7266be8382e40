/** Checks that the operator's writes are harmless if they arrive late, or after another operator has taken over. */
import type { ApplyOptions, KubeApi } from '../../../operator/kube/types.ts';

/** Returns an API that adds a line to `violations` for each write that lacks the lease's deadline or a precondition. */
export function auditWrites(api: KubeApi, violations: string[]): KubeApi {
  const check = (write: string, options: ApplyOptions = {}, ...preconditions: (keyof ApplyOptions)[]): void => {
    for (const option of ['notAfterMs', ...preconditions] as const)
      if (options[option] === undefined) violations.push(`${write} has no ${option}`);
  };
  return {
    get: (...call) => api.get(...call),
    list: (...call) => api.list(...call),
    watch: (...call) => api.watch(...call),
    create: (kind, object, options) => {
      check(`create ${kind.kind}`, options);
      return api.create(kind, object, options);
    },
    apply: (kind, object, options) => {
      check(`apply ${kind.kind}`, options, options?.mustBeAbsent ? 'mustBeAbsent' : 'uid');
      return api.apply(kind, object, options);
    },
    patch: (kind, name, patch, options) => {
      // An empty patch only reads the object.
      if (Object.keys(patch).length === 0) check(`patch ${kind.kind}`, options);
      else check(`patch ${kind.kind}`, options, 'uid', 'resourceVersion');
      return api.patch(kind, name, patch, options);
    },
    delete: (kind, name, options) => {
      if (!options?.isDryRun) check(`delete ${kind.kind}`, options, 'uid');
      return api.delete(kind, name, options);
    },
    evict: (name, options) => {
      check('evict Pod', options, 'uid');
      return api.evict(name, options);
    },
  };
}
