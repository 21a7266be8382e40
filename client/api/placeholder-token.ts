/**
 * The bearer token that a client with a user name sends until its first login. It keeps the client certificate from
 * authorizing the call in the user's place. A member ignores it for its status and while authentication is disabled.
 * Otherwise it returns 401, which starts the login. Logging in first would make every call depend on a quorum.
 */
export const PLACEHOLDER_TOKEN = 'login-pending';
