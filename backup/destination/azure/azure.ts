/** A backup destination in an Azure Blob Storage container. */
import { createHash, randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import type { BlobDownloadResponseParsed, BlockBlobClient, ContainerClient, RestError } from '@azure/storage-blob';
import { describeFailedRequest, findProxyProblem } from '../../../platform/runtime/proxy/variables.ts';
import { BackupError, PermanentError } from '../../error.ts';
import { inParts } from '../../streams/in-parts.ts';
import { partBytesFor } from '../part-size.ts';
import { resumableRead } from '../resumable-read.ts';
import { storeRetrier } from '../store-retrier.ts';
import {
  type Destination,
  IDLE_TIMEOUT_MS,
  ObjectExists,
  ObjectMissing,
  ObjectOffline,
  type RetryPolicy,
  StoreUnavailable,
} from '../types.ts';
import { IdleTimeout } from './idle-timeout.ts';
import { proxyFor, readProxy } from './proxy.ts';

export type AzureOptions = {
  readonly container: ContainerClient;
  /** The prefix of all blob names: empty, or ending with a slash. */
  readonly prefix: string;
  readonly retryPolicy: RetryPolicy;
  readonly idleTimeoutMs?: number;
};

/** The metadata key that identifies which upload created a blob. */
const UPLOAD_TAG = 'quorate_maker';
/** Makes a request fail if the blob already exists. */
const asNew = { conditions: { ifNoneMatch: '*' } };

export class AzureDestination implements Destination {
  readonly #container: ContainerClient;
  readonly #prefix: string;
  readonly #retryPolicy: RetryPolicy;
  readonly #idleTimeoutMs: number;

  constructor({ container, prefix, retryPolicy, idleTimeoutMs = IDLE_TIMEOUT_MS }: AzureOptions) {
    this.#container = container;
    this.#prefix = prefix;
    this.#retryPolicy = retryPolicy;
    this.#idleTimeoutMs = idleTimeoutMs;
  }

  async list(directory: string): Promise<readonly string[]> {
    const prefix = this.#prefix + (directory === '' ? '' : `${directory}/`);
    const names: string[] = [];
    const address = this.#addressOf(prefix);
    const timeout = new IdleTimeout(address, this.#idleTimeoutMs);
    try {
      const listing = this.#container.listBlobsByHierarchy('/', { prefix, abortSignal: timeout.abortSignal });
      for await (const { name } of timeout.each(listing)) names.push(name.slice(prefix.length));
    } catch (error) {
      throw toBackupError(error, address);
    }
    return names.filter(Boolean).sort();
  }

  async create(name: string, content: AsyncIterable<Uint8Array>, sizeBytes = 0): Promise<void> {
    const blob = this.#container.getBlockBlobClient(this.#prefix + name);
    const partBytes = partBytesFor(sizeBytes);
    const metadata = { [UPLOAD_TAG]: randomUUID() };
    const parts = inParts(content, partBytes);
    try {
      const first = await parts.next();
      const body = first.done === true ? Buffer.alloc(0) : first.value;
      if (body.length < partBytes) {
        return await this.#createExclusive(blob, metadata, (timeout) =>
          blob.upload(timeout.upload(body), body.length, { ...asNew, metadata, abortSignal: timeout.abortSignal }),
        );
      }
      // Staged blocks are invisible until their list is committed, and Azure deletes uncommitted ones after a week.
      const blocks = [await this.#stage(blob, body, 0)];
      for await (const part of parts) blocks.push(await this.#stage(blob, part, blocks.length));
      await this.#createExclusive(blob, metadata, ({ abortSignal }) =>
        blob.commitBlockList(blocks, { ...asNew, metadata, abortSignal }),
      );
    } finally {
      await parts.return();
    }
  }

  read(name: string): AsyncIterable<Uint8Array> {
    const blob = this.#container.getBlockBlobClient(this.#prefix + name);
    const address = this.#addressOf(blob.name);
    let whole: BlobDownloadResponseParsed | null = null;
    const openAt = async (at: number): Promise<AsyncIterable<Uint8Array>> => {
      if (at > 0 && at === whole?.contentLength) return Readable.from([]);
      try {
        // Resume only if the ETag is unchanged, because the blob may have been replaced since the first request.
        const conditions = whole?.etag === undefined ? {} : { conditions: { ifMatch: whole.etag } };
        const timeout = new IdleTimeout(address, this.#idleTimeoutMs);
        const response = await timeout.wait(
          blob.download(at, undefined, { ...conditions, abortSignal: timeout.abortSignal }),
        );
        whole ??= response;
        return bodyOf(response, timeout, address);
      } catch (error) {
        if ((error as { code?: string }).code !== 'ConditionNotMet') throw toBackupError(error, address);
        throw new BackupError(`${address} was replaced during the download`, { cause: error });
      }
    };
    return resumableRead(openAt, storeRetrier(this.#retryPolicy));
  }

  async remove(name: string): Promise<void> {
    const blob = this.#container.getBlockBlobClient(this.#prefix + name);
    await this.#request(blob.name, ({ abortSignal }) => blob.deleteIfExists({ abortSignal }));
  }

  async #stage(blob: BlockBlobClient, part: Buffer, number: number): Promise<string> {
    // All block IDs of a blob must have the same length. They are random because another process may be uploading a
    // blob with the same name.
    const id = Buffer.from(`${randomUUID()}-${String(number).padStart(5, '0')}`).toString('base64');
    const transactionalContentMD5 = createHash('md5').update(part).digest();
    await storeRetrier(this.#retryPolicy).until(() =>
      this.#request(blob.name, (timeout) =>
        blob.stageBlock(id, timeout.upload(part), part.length, {
          transactionalContentMD5,
          abortSignal: timeout.abortSignal,
        }),
      ),
    );
    return id;
  }

  /** Sends the request that creates a blob, with retries. @throws ObjectExists */
  async #createExclusive(
    blob: BlockBlobClient,
    metadata: Readonly<Record<string, string>>,
    send: (timeout: IdleTimeout) => Promise<unknown>,
  ): Promise<void> {
    await storeRetrier(this.#retryPolicy).until(async () => {
      try {
        await this.#request(blob.name, send);
      } catch (error) {
        // After a lost response, the retry finds the blob that we created.
        if (!(error instanceof ObjectExists) || (await this.#uploadTagOf(blob)) !== metadata[UPLOAD_TAG]) throw error;
      }
    });
  }

  async #uploadTagOf(blob: BlockBlobClient): Promise<string | undefined> {
    try {
      const { metadata } = await this.#request(blob.name, ({ abortSignal }) => blob.getProperties({ abortSignal }));
      return metadata?.[UPLOAD_TAG];
    } catch (error) {
      if (error instanceof ObjectMissing) return undefined;
      throw error;
    }
  }

  /** Sends one request with a timeout, and translates its error. */
  async #request<T>(name: string, send: (timeout: IdleTimeout) => Promise<T>): Promise<T> {
    const address = this.#addressOf(name);
    const timeout = new IdleTimeout(address, this.#idleTimeoutMs);
    try {
      return await timeout.wait(send(timeout));
    } catch (error) {
      throw toBackupError(error, address);
    }
  }

  #addressOf(name: string): string {
    return `azure://${this.#container.containerName}/${name}`;
  }
}

async function* bodyOf(
  response: BlobDownloadResponseParsed,
  timeout: IdleTimeout,
  address: string,
): AsyncGenerator<Uint8Array, void> {
  try {
    yield* timeout.each(response.readableStreamBody as AsyncIterable<Uint8Array>);
  } catch (error) {
    throw toBackupError(error, address);
  }
}

/** Translates SDK errors, which do not name the blob and contain extra lines for Azure support. */
function toBackupError(error: unknown, address: string): BackupError {
  if (error instanceof BackupError) return error;
  if (!(error instanceof Error)) return new BackupError(`${address}: ${String(error)}`);
  const options = { cause: error };
  const { code = error.name, statusCode: status, request } = error as RestError;
  if (code === 'BlobAlreadyExists') return new ObjectExists(address, options);
  if (code === 'BlobNotFound') return new ObjectMissing(address, options);
  if (code === 'BlobArchived' || code === 'BlobBeingRehydrated') return new ObjectOffline(address, options);
  const [what] = error.message.split('\n');
  const detail = findAdvice(error) ?? code;
  const proxy = request === undefined ? null : proxyFor(request.url);
  const message = describeFailedRequest(`${address}: ${what} (${detail})`, proxy, status);
  // The store does not accept the credentials themselves. A process gets new ones only when it starts.
  if (status === 401 || code === 'AuthenticationFailed') return new PermanentError(message, options);
  // No status means a network error.
  const isRetryable = status === undefined || status === 408 || status === 429 || status >= 500;
  return isRetryable ? new StoreUnavailable(message, options) : new BackupError(message, options);
}

function findAdvice(error: Error): string | null {
  if (error instanceof URIError) return findProxyProblem(readProxy());
  return /^Credential|Authentication/.test(error.name) ? HINT : null;
}

const HINT = 'set AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN, or configure a managed or workload identity';
