/** The PromQL that the panels of the operator dashboard share. */

export const CLUSTERS = 'namespace=~"$namespace",name=~"$cluster"';

/** Events per five minutes. */
export const countEvents = (by: string, counter: string): string => `sum by (${by}) (increase(${counter}[5m]))`;

export const backupAge = `time() - max by (namespace, name) (quorate_operator_backup_proved_timestamp_seconds{${CLUSTERS}})`;
