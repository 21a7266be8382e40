/** Requests in the name of somebody else, as a kubeconfig asks for them and client-go makes them. */

/** Fields of a user in a kubeconfig. */
export interface Impersonation {
  readonly as?: string;
  readonly 'as-uid'?: string;
  readonly 'as-groups'?: readonly string[];
  readonly 'as-user-extra'?: Readonly<Record<string, readonly string[]>>;
}

/**
 * @param user as the kubeconfig calls whoever makes the requests
 * @throws Error when nobody is named: the API server would go by the caller's own name, and so by other rights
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

/** The key as the name of a header may have it; the API server undoes this. */
function escaped(key: string): string {
  return encodeURIComponent(key).replace(/[()]/g, (sign) => `%${sign.charCodeAt(0).toString(16)}`);
}
