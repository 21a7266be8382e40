/** Rejects a non-POST request with HTTP 405, once the request has been received. */
import { encodeHeaders } from '../../http2/hpack/encode.ts';
import type { Receiver, Stream } from '../../http2/stream.ts';

const TEXT = Buffer.from('gRPC requires the POST method.\n');
const HEADERS = encodeHeaders([
  [':status', '405'],
  ['content-type', 'text/plain'],
  ['content-length', String(TEXT.length)],
  ['allow', 'POST'],
]);

export class HttpRefusal implements Receiver {
  readonly #stream: Stream;

  constructor(stream: Stream) {
    this.#stream = stream;
  }

  data(): void {}

  end(): void {
    this.#stream.sendHeaders(HEADERS);
    void this.#stream.send(TEXT);
    this.#stream.finish();
  }

  closed(): void {}
}
