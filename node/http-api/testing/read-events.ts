/** Reads Server-Sent Events one at a time, for tests. */
import type { TestContext } from 'node:test';
import { createParser } from 'eventsource-parser';
import { until } from '../../../test/harness/until.ts';

export type Frame = { readonly event: string; readonly id: string | undefined; readonly data: unknown };

export type EventReader = {
  readonly response: Response;
  next(): Promise<Frame>;
  /** Skips frames, such as heartbeats, until one matches. */
  find(matches: (frame: Frame) => boolean): Promise<Frame>;
  comments(): number;
  /** Resolves if the server ends the stream cleanly, and rejects if the stream breaks. */
  readonly ended: Promise<void>;
  close(): void;
};

export async function readEvents(
  t: TestContext,
  url: string,
  headers: Record<string, string> = {},
): Promise<EventReader> {
  const controller = new AbortController();
  t.after(() => controller.abort());
  const response = await fetch(url, { headers, signal: controller.signal });
  if (response.status !== 200) throw new Error(`${url} answers with ${response.status}: ${await response.text()}`);
  const frames: Frame[] = [];
  let comments = 0;
  const parser = createParser({
    onEvent: ({ event, id, data }) => {
      frames.push({ event: event ?? 'message', id, data: JSON.parse(data) });
    },
    onComment: () => {
      comments += 1;
    },
  });
  const ended = (async () => {
    const decoder = new TextDecoder();
    for await (const chunk of response.body!) parser.feed(decoder.decode(chunk, { stream: true }));
  })();
  let isOver = false;
  const markOver = (): void => {
    isOver = true;
  };
  ended.then(markOver, markOver);
  const find = (
    matches: (frame: Frame) => boolean,
    what = `a frame that matches ${String(matches)}`,
  ): Promise<Frame> => {
    let last: Frame | undefined;
    const takeMatch = (): Frame | null => {
      while (frames.length > 0) {
        last = frames.shift()!;
        if (matches(last)) return last;
      }
      if (isOver) throw new Error('the stream has ended');
      return null;
    };
    return until(what, takeMatch, { describeState: async () => `Last skipped frame: ${JSON.stringify(last)}` });
  };
  return {
    response,
    comments: () => comments,
    ended,
    close: () => controller.abort(),
    next: () => find(() => true, `the next frame of ${url}`),
    find,
  };
}
