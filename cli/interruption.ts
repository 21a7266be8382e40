/** Lets a long-running command shut down gracefully. */

/** Aborts on Ctrl-C or SIGTERM. A second signal of the same kind ends the process immediately. */
export function interruption(): AbortSignal {
  const interrupted = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interrupted.abort());
  return interrupted.signal;
}
