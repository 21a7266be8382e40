/** `spec.users`: the namespaces that may create RaftUsers for the cluster, and the root password. */
import * as z from 'zod';
import { listMap } from '../rules.ts';
import { passwordSecretRef } from './secrets.ts';

export const namespaceName = z
  .string()
  .max(63)
  .regex(/^[a-z0-9]([-a-z0-9]*[a-z0-9])?$/);

const allowedNamespace = z.object({
  name: namespaceName.describe('Name of the namespace.'),
  prefixes: z
    .array(z.string().max(1024))
    .max(64)
    .optional()
    .describe('Key prefixes that its RaftUsers may request permissions and limits for. Defaults to all keys.'),
});

export const users = z.object({
  allowedNamespaces: z
    .array(allowedNamespace)
    .max(256)
    .optional()
    .describe(
      "Other namespaces whose RaftUsers may use this cluster. Defaults to none. Removing a namespace revokes its logins. RaftUsers in the cluster's own namespace are never restricted.",
    )
    .meta(listMap('name')),
  rootPasswordSecretRef: passwordSecretRef
    .optional()
    .describe(
      'Existing Secret with the password of the root user. Changes take effect within a minute. If unset, the operator leaves the root password unchanged.',
    ),
});
