/** RFC 3339 with microseconds, the format of `MicroTime` in the Kubernetes API. */
export function microTime(wallMs: number): string {
  return new Date(wallMs).toISOString().replace('Z', '000Z');
}
