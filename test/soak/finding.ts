/** A reason for a soak test to fail. */
export type Finding = {
  readonly kind:
    | 'MemberExited'
    | 'ErrorContained'
    | 'MemoryAboveLimit'
    | 'NoRecovery'
    | 'CheckedClientFailed'
    | 'HistoryViolated'
    | 'WrongResponse'
    | 'Refused'
    | 'LeaderHandedOver'
    | 'ClientsMoved'
    | 'KeepsGrowing';
  readonly detail: string;
};
