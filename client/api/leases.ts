/** The types of `/v1/leases`. Lease IDs are decimal strings (int64). */

/** A lease request. Without `id`, the member chooses one. */
export type ApiLeaseGrant = { id?: string; ttl_seconds: number };
export type ApiKeepAliveResponse = { id: string; ttl_seconds: number };
export type ApiLeaseRevokeResponse = { revision: number };
export type ApiLeaseResponse = { id: string; ttl_seconds: number; revision: number };
export type ApiLeaseStatus = {
  id: string;
  ttl_seconds: number;
  remaining_seconds: number;
  keys?: string[];
  /** Keys that are not UTF-8. */
  keys_base64?: string[];
};
export type ApiLeases = { leases: { id: string; ttl_seconds: number }[] };
