/** Reads Server-Sent Events one at a time, for tests. */
import type { TestContext } from 'node:test';
import { createParser } from 'eventsource-parser';
import { spinUntil } from '../../../test/harness/spin-until.ts';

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
  let wake: () => void = () => undefined;
  const parser = createParser({
    onEvent: ({ event, id, data }) => {
      frames.push({ event: event ?? 'message', id, data: JSON.parse(data) });
      wake();
    },
    onComment: () => {
      comments += 1;
    },
  });
  const ended = (async () => {
    const decoder = new TextDecoder();
    for await (const chunk of response.body!) parser.feed(decoder.decode(chunk, { stream: true }));
  })();
  ended.catch(() => undefined).finally(() => wake());
  let isOver = false;
  ended.then(
    () => {
      isOver = true;
    },
    () => {
      isOver = true;
    },
  );
  const next = async (): Promise<Frame> => {
    while (frames.length === 0) {
      if (isOver) throw new Error('the stream has ended');
      await new Promise<void>((resolve) => {
        wake = resolve;
      });
    }
    return frames.shift()!;
  };
  return {
    response,
    comments: () => comments,
    ended,
    close: () => controller.abort(),
    next,
    find: async (matches) => {
      let frame = await next();
      const skip = async (): Promise<void> => {
        frame = await next();
      };
      await spinUntil(() => matches(frame), skip).catch((cause: unknown) => {
        throw new Error(`no frame matches ${String(matches)}; the last was ${JSON.stringify(frame)}`, { cause });
      });
      return frame;
    },
  };
}
