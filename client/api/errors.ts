/** The error responses of the HTTP API. */

/** The body of every error response. */
export type ApiErrorBody = {
  error: {
    code: ApiErrorCode;
    message: string;
    leader?: number;
    leader_url?: string;
    revision?: number;
    compacted_revision?: number;
    /** With `entries_gone`: the first log index that the member still has. */
    first_index?: number;
    /** With `permission_denied` for a write: the user's roles allow no write on any key. */
    is_user_read_only?: true;
  };
};

export type ApiErrorCode =
  // 400
  | 'invalid_request'
  | 'duplicate_key'
  | 'future_revision'
  // 401, 403
  | 'unauthenticated'
  | 'permission_denied'
  // 404
  | 'key_not_found'
  | 'lease_not_found'
  | 'member_not_found'
  | 'not_found'
  // 405
  | 'method_not_allowed'
  // 409
  | 'lease_exists'
  | 'member_exists'
  | 'config_index_mismatch'
  | 'configuration_pending'
  | 'configuration_joint'
  | 'not_a_learner'
  | 'learner_not_in_sync'
  | 'last_voter'
  | 'quorum_at_risk'
  | 'auth_refused'
  | 'auth_outdated'
  | 'grant_conflict'
  | 'transfer_failed'
  | 'not_parked'
  | 'follower'
  | 'replaced'
  | 'retry_unsafe'
  | 'revision_mismatch'
  | 'limit_reached'
  | 'not_a_counter'
  | 'counter_overflow'
  // 410
  | 'compacted'
  | 'entries_gone'
  // 412
  | 'precondition_failed'
  // 413
  | 'too_large'
  // 421
  | 'not_leader'
  // 422
  | 'idempotency_key_reused'
  // 429
  | 'overloaded'
  | 'too_many_idempotency_keys'
  | 'rate_limited'
  // 500
  | 'internal'
  | 'corrupt'
  // 503
  | 'no_leader'
  | 'not_ready'
  | 'parked'
  | 'stopping'
  // 504: the outcome is unknown; a retry is safe only with an Idempotency-Key
  | 'timeout'
  | 'outcome_unknown'
  // 507
  | 'no_space';
