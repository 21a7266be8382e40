/** A fake Azure Blob Storage server on loopback that follows the documented REST API. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

type Blob = { readonly content: Buffer; readonly uploadTag: string; readonly etag: string };
type Reply = {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
};

/**
 * `lost`: the request is executed, and the connection closes before the response. `cut`: the connection closes partway
 * through the response. `silent`: no response is sent. `stuck`: the response stops halfway, and the connection stays
 * open.
 */
export type AzureFault =
  { readonly status: number; readonly code: string } | 'lost' | 'cut' | 'silent' | 'stuck' | null;

export class AzureStore {
  /** The requests received, such as `PUT block`, with their authorization. */
  readonly calls: { readonly what: string; readonly authorization: string | undefined; readonly query: string }[] = [];
  /** Called for each request to choose a fault. */
  fault: (what: string) => AzureFault = () => null;
  readonly #blobs = new Map<string, Blob>();
  readonly #blocks = new Map<string, Buffer>();

  /** The request handler for an HTTP or HTTPS server. URLs are path-style: the first segment is the account. */
  async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { pathname, search, searchParams: query } = new URL(request.url!, 'http://store');
    const name = decodeURIComponent(pathname).split('/').slice(3).join('/');
    const body = await buffer(request);
    const what = `${request.method} ${query.get('comp') ?? 'blob'}`;
    this.calls.push({ what, authorization: request.headers.authorization, query: search });
    const fault = this.fault(what);
    if (fault === 'silent') return;
    const isRefused = fault !== null && typeof fault === 'object';
    const reply = isRefused ? failure(fault.status, fault.code) : this.#respond(request, name, query, body);
    if (fault === 'lost') return void response.destroy();
    const content = reply.body ?? '';
    response.writeHead(reply.status, { 'content-length': Buffer.byteLength(content), ...reply.headers });
    if (fault === 'cut') response.write(content.slice(0, content.length >> 1), () => response.destroy());
    else if (fault === 'stuck') response.write(content.slice(0, content.length >> 1));
    else response.end(request.method === 'HEAD' ? '' : content);
  }

  #respond(request: IncomingMessage, name: string, query: URLSearchParams, body: Buffer): Reply {
    const found = this.#blobs.get(name);
    switch (`${request.method} ${query.get('comp') ?? 'blob'}`) {
      case 'GET list':
        return list([...this.#blobs.keys()], query.get('prefix') ?? '');
      case 'PUT block':
        this.#blocks.set(query.get('blockid')!, body);
        return { status: 201 };
      case 'PUT blocklist': {
        const ids = [...body.toString().matchAll(/<Latest>([^<]+)<\/Latest>/g)].map(([, id]) => this.#blocks.get(id!)!);
        return this.#make(request, name, Buffer.concat(ids));
      }
      case 'PUT blob':
        return this.#make(request, name, body);
      case 'DELETE blob':
        return this.#blobs.delete(name) ? { status: 202 } : failure(404, 'BlobNotFound');
      default:
        if (found === undefined) return failure(404, 'BlobNotFound');
        return read(request, found);
    }
  }

  #make({ headers }: IncomingMessage, name: string, content: Buffer): Reply {
    if (headers['if-none-match'] === '*' && this.#blobs.has(name)) return failure(409, 'BlobAlreadyExists');
    const etag = `"${createHash('md5').update(content).digest('hex')}"`;
    this.#blobs.set(name, { content, uploadTag: String(headers['x-ms-meta-quorate_maker']), etag });
    return { status: 201, headers: { etag } };
  }
}

/** Starts the server without TLS, and points this process at it with a dummy key. */
export async function startAzureStore(): Promise<AzureStore & AsyncDisposable> {
  const store = new AzureStore();
  const server = createServer((request, response) => void store.serve(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  Object.assign(process.env, {
    AZURE_STORAGE_ACCOUNT: 'madeup',
    AZURE_STORAGE_KEY: Buffer.from('made-up').toString('base64'),
    AZURE_STORAGE_SERVICE_ENDPOINT: `http://127.0.0.1:${(server.address() as AddressInfo).port}/madeup`,
  });
  const close = async (): Promise<void> => {
    server.close();
    server.closeAllConnections();
  };
  return Object.assign(store, { [Symbol.asyncDispose]: close });
}

function read({ headers }: IncomingMessage, { content, uploadTag, etag }: Blob): Reply {
  if ((headers['if-match'] ?? etag) !== etag) return failure(412, 'ConditionNotMet');
  const from = /^bytes=(\d+)-$/.exec(String(headers['x-ms-range'] ?? headers.range))?.[1];
  const common = { etag, 'x-ms-meta-quorate_maker': uploadTag, 'x-ms-blob-type': 'BlockBlob' };
  if (from === undefined) return { status: 200, headers: common, body: content };
  const range = `bytes ${from}-${content.length - 1}/${content.length}`;
  return { status: 206, headers: { ...common, 'content-range': range }, body: content.subarray(Number(from)) };
}

function failure(status: number, code: string): Reply {
  const body = `<?xml version="1.0" encoding="utf-8"?><Error><Code>${code}</Code><Message>As documented.\nRequestId:1</Message></Error>`;
  return { status, headers: { 'content-type': 'application/xml', 'x-ms-error-code': code }, body };
}

function list(names: readonly string[], prefix: string): Reply {
  const below = names.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
  const directories = new Set(below.filter((name) => name.includes('/')).map((name) => name.split('/', 1)[0]));
  const blobs = below
    .filter((name) => !name.includes('/'))
    .map((name) => `<Blob><Name>${prefix}${name}</Name><Properties><Etag>1</Etag></Properties></Blob>`);
  const prefixes = [...directories].map((name) => `<BlobPrefix><Name>${prefix}${name}/</Name></BlobPrefix>`);
  const body = `<?xml version="1.0" encoding="utf-8"?><EnumerationResults ServiceEndpoint="http://store/" ContainerName="c"><Blobs>${[...blobs, ...prefixes].join('')}</Blobs><NextMarker /></EnumerationResults>`;
  return { status: 200, headers: { 'content-type': 'application/xml' }, body };
}
