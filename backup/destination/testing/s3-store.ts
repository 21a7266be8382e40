/** A fake S3 server on loopback that can imitate the documented quirks of S3-compatible stores. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export type S3Call = {
  /** The S3 operation, such as `PutObject`. */
  readonly operation: string;
  readonly key: string;
  readonly query: URLSearchParams;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
};

/**
 * `lost`: the request is executed, and the connection closes before the response. `cut`: the connection closes partway
 * through the response. `stuck`: the response stops halfway, and the connection stays open. `silent`: no response is
 * sent.
 */
export type Fault = { readonly status: number; readonly code: string } | 'lost' | 'cut' | 'stuck' | 'silent' | null;

export type Quirks = {
  /** Called for each request to choose a fault. */
  readonly fault?: (call: S3Call) => Fault;
  /** Google Cloud Storage returns 404 when asked to delete a missing object. */
  readonly missesWhatIsDeleted?: true;
  /** Google Cloud Storage reportedly applies `If-None-Match` only to reads. */
  readonly ignoresWriteConditions?: true;
  /** Amazon S3 rejects a request without reading its body, and closes the connection. */
  readonly refusesUnread?: true;
  /** Baidu BOS and older Scality return an empty token on the last page. */
  readonly hasEmptyTokens?: true;
  /** Older stores support only ListObjects v1, which pages with a different parameter. */
  readonly cutsLists?: true;
};

type StoredObject = { readonly content: Buffer; readonly uploadTag: string | undefined; readonly etag: string };

export type S3Store = AsyncDisposable & {
  readonly url: string;
  readonly calls: readonly S3Call[];
  readonly objects: ReadonlyMap<string, StoredObject>;
};

const UPLOAD_TAG = 'x-amz-meta-quorate-maker';

export async function startS3Store(quirks: Quirks = {}): Promise<S3Store> {
  const objects = new Map<string, StoredObject>();
  const uploads = new Map<string, { readonly uploadTag: string | undefined; readonly parts: Buffer[] }>();
  const calls: S3Call[] = [];

  const make = (call: S3Call, content: Buffer, uploadTag: string | undefined): Reply => {
    const isConditional = call.headers['if-none-match'] === '*' && !quirks.ignoresWriteConditions;
    if (isConditional && objects.has(call.key)) return failure(412, 'PreconditionFailed');
    const etag = `"${createHash('md5').update(content).digest('hex')}"`;
    objects.set(call.key, { content, uploadTag, etag });
    return { status: 200, headers: { etag }, body: call.operation === 'PutObject' ? '' : xml(`<ETag>${etag}</ETag>`) };
  };

  const responses: Readonly<Record<string, (call: S3Call) => Reply>> = {
    ListObjectsV2: ({ query }) => list([...objects.keys()], query.get('prefix') ?? '', quirks),
    PutObject: (call) => make(call, call.body, header(call, UPLOAD_TAG)),
    CreateMultipartUpload: (call) => {
      const id = `upload-${uploads.size}`;
      uploads.set(id, { uploadTag: header(call, UPLOAD_TAG), parts: [] });
      return { status: 200, body: xml(`<UploadId>${id}</UploadId>`) };
    },
    UploadPart: ({ query, body }) => {
      uploads.get(query.get('uploadId')!)!.parts[Number(query.get('partNumber')) - 1] = body;
      return { status: 200, headers: { etag: '"part"' } };
    },
    CompleteMultipartUpload: (call) => {
      const upload = uploads.get(call.query.get('uploadId')!);
      if (upload === undefined) return failure(404, 'NoSuchUpload');
      const made = make(call, Buffer.concat(upload.parts), upload.uploadTag);
      if (made.status === 200) uploads.delete(call.query.get('uploadId')!);
      return made;
    },
    AbortMultipartUpload: ({ query }) => {
      uploads.delete(query.get('uploadId')!);
      return { status: 204 };
    },
    DeleteObject: ({ key }) => {
      const existed = objects.delete(key);
      return !existed && quirks.missesWhatIsDeleted ? failure(404, 'NoSuchKey') : { status: 204 };
    },
    HeadObject: ({ key }) => {
      const found = objects.get(key);
      if (found === undefined) return { status: 404 };
      return { status: 200, headers: { etag: found.etag, ...(found.uploadTag && { [UPLOAD_TAG]: found.uploadTag }) } };
    },
    GetObject: (call) => {
      const found = objects.get(call.key);
      if (found === undefined) return failure(404, 'NoSuchKey');
      const { content, etag } = found;
      if ((call.headers['if-match'] ?? etag) !== etag) return failure(412, 'PreconditionFailed');
      const from = /^bytes=(\d+)-$/.exec(call.headers.range ?? '')?.[1];
      if (from === undefined) return { status: 200, headers: { etag }, body: content };
      const range = `bytes ${from}-${content.length - 1}/${content.length}`;
      return { status: 206, headers: { etag, 'content-range': range }, body: content.subarray(Number(from)) };
    },
  };

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { pathname, searchParams: query } = new URL(request.url!, 'http://store');
    const key = decodeURIComponent(pathname).split('/').slice(2).join('/');
    const operation = operationOf(request.method!, key, query);
    const call = { operation, key, query, headers: request.headers, body: await buffer(request) };
    calls.push(call);
    const fault = quirks.fault?.(call) ?? null;
    if (fault === 'silent') return;
    const isRefused = fault !== null && typeof fault === 'object';
    const {
      status,
      headers = {},
      body = '',
    } = isRefused ? failure(fault.status, fault.code) : responses[operation]!(call);
    if (fault === 'lost') return void response.destroy();
    response.writeHead(status, { ...headers, 'content-length': Buffer.byteLength(body) });
    if (fault === 'cut' || fault === 'stuck') {
      response.write(body.slice(0, body.length >> 1), () => fault === 'cut' && response.destroy());
    } else response.end(request.method === 'HEAD' ? '' : body);
  };
  const server = createServer((request, response) => void serve(request, response).catch(() => response.destroy()));
  if (quirks.refusesUnread) {
    server.on('checkContinue', (_request, response: ServerResponse) => {
      const { status, headers, body } = failure(403, 'AccessDenied');
      response.writeHead(status, { ...headers, connection: 'close' }).end(body, () => response.destroy());
    });
  }
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    calls,
    objects,
    [Symbol.asyncDispose]: async () => {
      server.close();
      server.closeAllConnections();
    },
  };
}

type Reply = {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
};

function operationOf(method: string, key: string, query: URLSearchParams): string {
  const isOfUpload = query.has('uploadId');
  switch (method) {
    case 'GET':
      return key === '' ? 'ListObjectsV2' : 'GetObject';
    case 'PUT':
      return isOfUpload ? 'UploadPart' : 'PutObject';
    case 'POST':
      return isOfUpload ? 'CompleteMultipartUpload' : 'CreateMultipartUpload';
    case 'DELETE':
      return isOfUpload ? 'AbortMultipartUpload' : 'DeleteObject';
    default:
      return 'HeadObject';
  }
}

function header({ headers }: S3Call, name: string): string | undefined {
  return headers[name] as string | undefined;
}

function xml(content: string): string {
  return `<?xml version="1.0" encoding="UTF-8"?><Result>${content}</Result>`;
}

function failure(status: number, code: string): Reply {
  const body = `<?xml version="1.0" encoding="UTF-8"?><Error><Code>${code}</Code><Message>as documented</Message></Error>`;
  return { status, headers: { 'content-type': 'application/xml' }, body };
}

function list(keys: readonly string[], prefix: string, { hasEmptyTokens, cutsLists }: Quirks): Reply {
  const below = keys.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
  const directories = new Set(below.filter((name) => name.includes('/')).map((name) => name.split('/', 1)[0]));
  const contents = below
    .filter((name) => !name.includes('/'))
    .map((name) => `<Contents><Key>${prefix}${name}</Key></Contents>`);
  const common = [...directories].map((name) => `<CommonPrefixes><Prefix>${prefix}${name}/</Prefix></CommonPrefixes>`);
  const token = hasEmptyTokens ? '<NextContinuationToken></NextContinuationToken>' : '';
  return {
    status: 200,
    body: xml(`<IsTruncated>${cutsLists === true}</IsTruncated>${token}${[...contents, ...common].join('')}`),
  };
}
