/**
 * Optional explanations, for events whose lines do not explain themselves. An event without an entry is listed with the
 * message in its source, or else only by its name.
 */

export const memberMeanings: Readonly<Record<string, string>> = {
  certificate_user_unknown: 'A request without a token was refused, because its client certificate names no user.',
  client_connection_failed:
    "The member closed a client's connection after an internal error. Report a bug with this line.",
  compaction_schedule_restarted:
    'A new leader could not read the times of past revisions, so automatic compaction counts from now.',
  data_dir_not_set: 'The data is in the default directory. In a container, check that it is on a volume.',
  data_directory_deleted:
    'The data directory was deleted. The member rejects writes, and stays up so that you can save a snapshot.',
  disk_low: 'Free space is below the minimum, so the member rejects writes that add data.',
  etcd_fenced: 'etcd can no longer start on this data directory.',
  etcd_flag_capped: "A limit is above Quorate's maximum, which applies instead.",
  etcd_flag_ignored: "One of etcd's flags, variables or keys has no effect.",
  etcd_import_probe_failed: 'A caller requested `/health`, which fails during the import.',
  etcd_import_waits: 'The import is waiting. The message gives the reason.',
  etcd_member_moved: "This member's peer address differs from the one in etcd's membership.",
  cache_size_reduced: '`--cache-size` exceeds half of the memory limit: lower it, or raise the limit.',
  etcd_unfenced: 'etcd can start again after an interrupted import.',
  fatal: 'The member exits because of a disk failure or an internal error.',
  force_new_cluster_ignored: '`--force-new-cluster` has already taken effect: remove the flag.',
  forming_waits: 'The bootstrap of the cluster is waiting. The message gives the reason.',
  join_abandoned: 'The member restarted without `--join` before its promotion, so it stays a learner.',
  join_replaces_no_member: '`--replace` names no member. The ID is mistyped, or that member was already removed.',
  limit_exceeded:
    'A client reached one of the [resource limits](limits.md). Fields: limit, client, user, reason, remedy.',
  listener_without_tls: 'Certificate checks are configured, but these URLs do not use TLS.',
  log_lines_dropped: 'A log output works again, after it lost lines because it failed or was too slow.',
  login_failed: 'A login was rejected. Fields: client, user, method, reason.',
  member_removed: 'The member has been permanently removed from the cluster. The message says how to join again.',
  parking_not_saved: 'The member stopped participating, but could not record that on disk.',
  peer_certificate_invalid: "The member's peer certificate is unusable, or fails the member's own checks.",
  peer_is_etcd: 'An etcd member connected to the peer port.',
  peer_refused: 'This member or a peer refused the handshake. The code gives the reason.',
  revisions_differ: 'Members have different revisions at the same log index, and no majority agrees.',
  revocation_issuer_differs:
    "A certificate stays valid, because only another CA's revocation list has its serial number.",
  signing_key_replaced: 'The member replaced the [key that signs tokens](etcd-api.md#tokens), so clients log in again.',
  slow_apply:
    'A batch of entries was [slow to apply](../guides/diagnose-load.md). Fields: duration_ms, first_index, entries, command, user.',
  slow_request:
    'A request was [slow](../guides/diagnose-load.md). Fields: client, user, method, duration_ms, queued_ms, rows_scanned, request_bytes, response_bytes, outcome.',
  snapshot_withheld:
    'A member needs a snapshot, but the CORRUPT alarm names the leader or has ID 0. Resolve the alarm.',
  state_stalled: 'A RocksDB write is blocking the member from applying entries.',
  systemd_not_notified: 'The member could not notify systemd. It tries again every second.',
  token_rejected: 'A request had an invalid or expired token. It has the fields of `login_failed`.',
  torn_batch_discarded: 'At startup, the member discarded an incomplete write at the end of the Raft log.',
};

export const operatorMeanings: Readonly<Record<string, string>> = {
  act: 'The operator starts an action on a cluster.',
  act_superseded: 'An action was dropped, because the cluster changed after the decision, or the decision is too old.',
  cache_failed: 'A list or watch of Kubernetes objects failed. The operator retries.',
  leading: 'This replica holds the leader election Lease, and starts to reconcile.',
  pass_failed: 'A reconciliation failed.',
  problem_not_shown: "A problem could not be written to the RaftCluster's status.",
  reconcile_stale: 'A reconciliation used outdated objects, and is repeated.',
  request_deadline_passed: 'A request was not sent, because the leader election Lease may have expired.',
  write_child: 'The operator writes an object that belongs to a cluster.',
};
