/** The advice for a user who tries to run etcd and Quorate in one cluster. */
export const NO_MIXED_CLUSTERS: string =
  'A cluster cannot mix etcd and Quorate members, because their peer protocols differ. ' +
  'Migrate the whole cluster instead: see docs/migration/from-etcd.md';
