import { hasAdminToken } from './admin-auth.ts';
import type { Call } from './call.ts';

/**
 * Treats a caller with the admin token as an administrator. `quorate follow` needs this to list keys and leases. It
 * exposes nothing new, because such a caller can already take a snapshot. Requests with a valid user token return
 * early, so they never read the token file.
 */
export async function recognizeAdministrator(call: Call): Promise<void> {
  const { api, request } = call;
  const { authorization } = request.headers;
  if (authorization === undefined || call.member.isUser) return;
  if (await hasAdminToken(authorization, api.adminAuth.tokenFile, api.log))
    call.member.recognizeAdministrator(() => true);
}
