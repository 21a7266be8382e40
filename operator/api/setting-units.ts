/** Spells a size in `spec.config.settings` as the member does: `128Mi`, as in the neighboring fields, becomes `128MiB`. */
export function withMemberUnit(value: string): string {
  return value.replace(/^\d+(?:\.\d+)?[KMGT]i$/, '$&B');
}
