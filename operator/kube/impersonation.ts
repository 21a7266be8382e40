/** Kubeconfig impersonation, as in client-go. client-node sends only the user, without groups, UID or extras. */

/** Fields of a user in a kubeconfig. */
export interface Impersonation {
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-groups'?: readonly string[];
  readonly 'as-user-extra'?: Readonly<Record<string, readonly string[]>>;
}

/**
 * @param user the name of the kubeconfig user that makes the requests
 * @throws Error if other impersonation fields are set without `as`, because the API server would then use the caller's
 * own permissions
 */
export function impersonationHeaders(user: string, given: Impersonation): Readonly<Record<string, string | string[]>> {
  const { as: name, 'as-uid': uid, 'as-groups': groups = [], 'as-user-extra': extra = {} } = given;
  const more = {
    ...(uid ? { 'impersonate-uid': uid } : {}),
    ...(groups.length > 0 ? { 'impersonate-group': [...groups] } : {}),
    ...Object.fromEntries(
      Object.entries(extra).map(([key, values]) => [`impersonate-extra-${escaped(key)}`, [...values]]),
    ),
  };
  if (name) return { 'impersonate-user': name, ...more };
  if (Object.keys(more).length === 0) return {};
  throw new Error(`kubeconfig: user ${user}: as-uid, as-groups and as-user-extra require as, the user to impersonate`);
}

/** Escapes a key for use in a header name. The API server unescapes it. */
function escaped(key: string): string {
  return encodeURIComponent(key).replace(/[()]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
}
