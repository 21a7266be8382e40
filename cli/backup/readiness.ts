/** The `/readyz` endpoint of `quorate backup follow`: whether the log is being archived, and if not, why. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { TimelineStatus } from '../../backup/log/archive-sessions.ts';
import type { ArchiverTask } from '../../backup/log/archiver.ts';
import type { ApiReadiness } from '../../client/api/status.ts';

/**
 * The archiver is not ready after this long without progress. This leaves it time to switch away from a silent member.
 * A healthy member sends data every 5 s.
 */
const PROGRESS_WITHIN_MS = 30_000;

export class ArchiverReadiness {
  #progressAtMs = Number.NEGATIVE_INFINITY;
  #timeline: TimelineStatus | null = null;
  readonly #problems = new Map<ArchiverTask, string | null>([
    ['log', null],
    ['backup', null],
  ]);

  noteProgress(nowMs: number): void {
    this.#progressAtMs = nowMs;
  }

  noteTimeline(status: TimelineStatus): void {
    this.#timeline = status;
  }

  noteProblem(task: ArchiverTask, problem: string | null): void {
    this.#problems.set(task, problem);
  }

  /** The readiness, in the same format as a member's, and the timeline that is being archived. */
  at(nowMs: number): ApiReadiness & { readonly timeline?: TimelineStatus } {
    const isArchiving = nowMs - this.#progressAtMs < PROGRESS_WITHIN_MS;
    const checks = [...this.#problems].map(([name, problem]) => {
      const message = problem ?? (name === 'log' && !isArchiving ? 'no archiving progress in the last 30 s' : null);
      return message === null ? { name, ok: true } : { name, ok: false, message };
    });
    return {
      ready: checks.every(({ ok }) => ok),
      checks,
      ...(this.#timeline === null ? {} : { timeline: this.#timeline }),
    };
  }
}

export async function serveReadiness(port: number, readiness: () => ApiReadiness): Promise<Server> {
  const server = createServer((request, response) => {
    if (request.url !== '/readyz') return response.writeHead(404).end();
    const reply = readiness();
    response.writeHead(reply.ready ? 200 : 503, { 'content-type': 'application/json' });
    response.end(`${JSON.stringify(reply)}\n`);
  });
  server.listen(port);
  await once(server, 'listening');
  // A failed accept, for example without a free file descriptor, loses only that connection.
  server.on('error', () => {});
  return server;
}
