/** The plan's reason and blockers in one text, for users who read the conditions but not `status.plan`. */
export function reasonOf({
  reason,
  blockers,
}: {
  readonly reason: string;
  readonly blockers: readonly string[];
}): string {
  const others = [...new Set(blockers)].filter((blocker) => blocker !== reason);
  return others.length === 0 ? reason : `${reason}: ${others.join('; ')}`;
}
