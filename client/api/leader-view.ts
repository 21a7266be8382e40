/** `GET /v1/cluster/leader`: the fields of the leader's `ApiStatus` that show which members it hears. */
export type ApiLeaderView = {
  member_id: number;
  uptime_seconds: number;
  peers: { id: number; last_contact_ms: number | null; round_trip_ms: number | null }[];
};
