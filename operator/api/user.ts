/** The RaftUser resource: an application's permissions in a RaftCluster, and the Secret that holds its credentials. */
import * as z from 'zod';
import { quantityBetween } from './quantity-fields.ts';
import { isUnchanged, listMap, type Rule, rules } from './rules.ts';
import { passwordSecretRef, secretTemplate } from './spec/secrets.ts';
import { namespaceName } from './spec/users.ts';

export const userPlural = 'raftusers';
export const userKindName = 'RaftUser';

const count = z.int().min(1).optional();

const limits = z
  .object({
    keys: count.describe('Maximum number of keys.'),
    size: quantityBetween('limits.size', '1Ki', '64Ti')
      .optional()
      .describe('Maximum total size of keys and values, such as 256Mi.'),
    writesPerSecond: count.describe('Maximum number of keys written per second.'),
  })
  .meta(
    rules({
      rule: 'has(self.keys) || has(self.size) || has(self.writesPerSecond)',
      message: 'limits must set at least one of keys, size and writesPerSecond',
    }),
  );

const permission = z
  .object({
    prefix: z.string().max(1024).optional().describe('Key prefix, such as orders/. An empty prefix matches all keys.'),
    key: z.string().min(1).max(1024).optional().describe('A single key.'),
    access: z.enum(['Read', 'Write', 'ReadWrite']).describe('Operations that the user may perform on these keys.'),
    limits: limits
      .optional()
      .describe(
        'Quota for the prefix, which applies to all writers. The operator never replaces a quota it did not set.',
      ),
  })
  .meta(
    rules(
      {
        rule: 'has(self.prefix) != has(self.key)',
        message: 'a permission must set exactly one of prefix and key',
      },
      {
        rule: "!has(self.limits) || (has(self.prefix) && self.prefix != '' && self.access != 'Read')",
        message: 'limits require a non-empty prefix with Write or ReadWrite access',
      },
    ),
  );

const permissions = z
  .array(permission)
  .max(64)
  .meta(
    rules({
      rule: 'self.all(p, !has(p.limits) || !has(p.prefix) || self.exists_one(q, has(q.limits) && has(q.prefix) && q.prefix.startsWith(p.prefix)))',
      message: 'prefixes with limits must not overlap',
    }),
  );

function immutable(field: string, presence: 'Required' | 'Optional'): Rule {
  return {
    rule: presence === 'Required' ? `self.${field} == oldSelf.${field}` : isUnchanged(field),
    message: `${field} cannot change: create another RaftUser`,
    fieldPath: `.${field}`,
  };
}

export const raftUserSpec = z
  .object({
    clusterName: z.string().min(1).max(45).describe('Name of the RaftCluster. Immutable.'),
    clusterNamespace: namespaceName
      .optional()
      .describe(
        'Namespace of the RaftCluster. Defaults to this namespace. A RaftCluster in another namespace must list this one in spec.users.allowedNamespaces. Immutable.',
      ),
    permissions: permissions
      .default([])
      .describe('Keys that the user may access. Without permissions, the user can log in but cannot read or write.'),
    authentication: z
      .enum(['Password', 'Certificate'])
      .default('Password')
      .describe(
        'How the application authenticates. Certificate uses a client certificate that the operator renews, and requires a RaftCluster with tls.client.mode OperatorManaged and clientCertificates Optional or Required. Immutable.',
      ),
    passwordSecretRef: passwordSecretRef
      .optional()
      .describe(
        'Existing Secret with the password. A change replaces the old password within a minute. If unset, the operator generates a password.',
      ),
    fixedUserName: z
      .boolean()
      .optional()
      .describe(
        'Use the user name raftuser/NAME/1, or raftuser/NAME@NAMESPACE/1 with a cluster in another namespace, instead of a generated one. Requires passwordSecretRef. Defaults to false. Immutable.',
      ),
    secretName: z
      .string()
      .min(1)
      .max(253)
      .optional()
      .describe(
        'Name of the Secret that the operator creates for the application. Defaults to NAME-quorate. Immutable.',
      ),
    secretTemplate: secretTemplate.optional().describe('Metadata of the Secret that the operator creates.'),
  })
  .meta(
    rules(
      immutable('clusterName', 'Required'),
      immutable('clusterNamespace', 'Optional'),
      immutable('authentication', 'Required'),
      immutable('secretName', 'Optional'),
      immutable('fixedUserName', 'Optional'),
      {
        rule: '!has(self.fixedUserName) || !self.fixedUserName || has(self.passwordSecretRef)',
        message: 'fixedUserName requires passwordSecretRef',
        fieldPath: '.fixedUserName',
      },
      {
        rule: "!has(self.passwordSecretRef) || self.authentication == 'Password'",
        message: 'passwordSecretRef requires authentication Password',
        fieldPath: '.passwordSecretRef',
      },
    ),
  );

/** With the prefix `raftuser/`, the name must fit into a certificate's common name (64 characters in RFC 5280). */
export const raftUserRules: Record<string, unknown> = rules({
  rule: 'self.metadata.name.size() <= 55',
  message: 'metadata.name must be at most 55 characters',
});

export const userReasons = [
  'Ready',
  'ClusterMissing',
  'ClusterUnavailable',
  'ClusterPaused',
  'NamespaceNotAllowed',
  'PermissionNotAllowed',
  'CertificateRequired',
  'CertificateNotTaken',
  'PasswordMissing',
  'SecretTaken',
  'LimitNotSet',
  'AuthenticationPending',
  'NamespaceBlocked',
  'Failed',
] as const;

export const raftUserStatus = z.object({
  observedGeneration: z
    .int()
    .min(-1)
    .optional()
    .describe('The metadata.generation that this status describes; -1 until the first reconciliation.'),
  logins: z
    .array(z.string())
    .optional()
    .describe(
      'User names issued to this RaftUser: the current one, then the previous one if it is still valid. The operator revokes all others.',
    ),
  previousLogin: z
    .object({
      name: z.string().describe('User name of the login.'),
      expiresAt: z
        .string()
        .optional()
        .describe(
          'Time when the operator revokes the login (RFC 3339), a day after the rotation. Absent for a login that was inherited at a switchover, which stays valid until the next rotation.',
        ),
    })
    .optional()
    .describe('The login that is still valid, but no longer in the Secret.'),
  awaitsSwitchover: z
    .boolean()
    .optional()
    .describe(
      'True while the RaftCluster is a standby. After the switchover, the newest credentials that this RaftUser had on the source cluster still work.',
    ),
  conditions: z
    .array(
      z.object({
        type: z.string().describe('Condition type, always Ready.'),
        status: z
          .enum(['True', 'False'])
          .describe("True when the Secret's login works and all permissions and limits are applied."),
        observedGeneration: z.int().min(0).describe('The metadata.generation that this condition describes.'),
        reason: z.string().describe(`Machine-readable reason: ${userReasons.join(', ')}.`),
        message: z.string().describe('Human-readable explanation.'),
        lastTransitionTime: z.string().describe('When the status last changed (RFC 3339).'),
      }),
    )
    .optional()
    .describe('Conditions of the RaftUser.')
    .meta(listMap('type')),
});

export type UserPermission = z.output<typeof permission>;
export type RaftUserSpec = z.output<typeof raftUserSpec>;
export type RaftUserStatus = z.output<typeof raftUserStatus>;
export type UserReason = (typeof userReasons)[number];
