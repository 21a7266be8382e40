/** Creates objects in a bucket atomically, and never overwrites one. */
import { createHash, randomUUID } from 'node:crypto';
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import type { BackupError } from '../../error.ts';
import { inParts } from '../../streams/in-parts.ts';
import { partBytesFor } from '../part-size.ts';
import { storeRetrier } from '../store-retrier.ts';
import { ObjectExists, ObjectMissing, type RetryPolicy, StoreUnavailable } from '../types.ts';
import { hasCustomEndpoint } from './client.ts';
import { codeOf } from './errors.ts';

export type S3Object = { readonly Bucket: string; readonly Key: string };
/** Makes a request fail if the object already exists. */
type Condition = { readonly IfNoneMatch?: '*' };

/** The metadata key that identifies which upload created an object. */
const UPLOAD_TAG = 'quorate-maker';

export class S3Uploader {
  readonly #client: S3Client;
  readonly #retryPolicy: RetryPolicy;
  /** False once the store has rejected a conditional write, as Backblaze B2, Alibaba OSS and others do. */
  #supportsConditions = true;

  constructor(client: S3Client, retryPolicy: RetryPolicy) {
    this.#client = client;
    this.#retryPolicy = retryPolicy;
  }

  /** @throws ObjectExists */
  async create(object: S3Object, content: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void> {
    const partBytes = partBytesFor(sizeBytes);
    const parts = inParts(content, partBytes);
    try {
      const first = await parts.next();
      const body = first.done === true ? Buffer.alloc(0) : first.value;
      await (body.length === partBytes ? this.#upload(object, body, parts) : this.#put(object, body));
    } finally {
      await parts.return();
    }
  }

  /** A multipart upload. The object is invisible until it is completed. */
  async #upload(object: S3Object, first: Buffer, others: AsyncIterable<Buffer>): Promise<void> {
    const uploadTag = randomUUID();
    const retrier = storeRetrier(this.#retryPolicy);
    const { UploadId } = await retrier.until(() =>
      this.#client.send(new CreateMultipartUploadCommand({ ...object, Metadata: { [UPLOAD_TAG]: uploadTag } })),
    );
    const upload = { ...object, UploadId };
    const parts: CompletedPart[] = [];
    const send = async (part: Buffer): Promise<void> => {
      const PartNumber = parts.length + 1;
      const content = withChecksum(part);
      const { ETag } = await retrier.until(() =>
        this.#client.send(new UploadPartCommand({ ...upload, ...content, PartNumber })),
      );
      parts.push({ PartNumber, ETag });
    };
    try {
      await send(first);
      for await (const part of others) await send(part);
      const whole = { ...upload, MultipartUpload: { Parts: parts } };
      await this.#createExclusive(object, uploadTag, (condition) =>
        this.#client.send(new CompleteMultipartUploadCommand({ ...whole, ...condition })),
      );
    } catch (error) {
      // Uploaded parts use storage until the upload is aborted.
      await this.#client.send(new AbortMultipartUploadCommand(upload)).catch(() => undefined);
      throw error;
    }
  }

  async #put(object: S3Object, body: Buffer): Promise<void> {
    const uploadTag = randomUUID();
    const whole = { ...object, ...withChecksum(body), Metadata: { [UPLOAD_TAG]: uploadTag } };
    await this.#createExclusive(object, uploadTag, (condition) =>
      this.#client.send(new PutObjectCommand({ ...whole, ...condition })),
    );
  }

  /**
   * Sends the request that creates an object, with retries.
   * @param uploadTag a tag stored in the object's metadata, so that a retry after a lost response recognizes its own
   * object
   * @throws ObjectExists
   */
  async #createExclusive(
    object: S3Object,
    uploadTag: string,
    send: (condition: Condition) => Promise<unknown>,
  ): Promise<void> {
    const attempt = async (): Promise<void> => {
      // Another upload can change the field while this one waits for its check.
      const isConditional = this.#supportsConditions;
      const found = isConditional ? await this.#checkBeforeConditionalWrite(object) : await this.#uploadTagOf(object);
      if (found === uploadTag) return;
      if (found !== null) throw new ObjectExists(`s3://${object.Bucket}/${object.Key}`);
      if (!isConditional) return void (await send({}));
      try {
        await send({ IfNoneMatch: '*' });
      } catch (error) {
        const code = codeOf((error as BackupError).cause);
        if (code === 'NotImplemented') {
          this.#supportsConditions = false;
          return attempt();
        }
        const mayBeOurs = error instanceof ObjectExists || code === 'NoSuchUpload';
        if (!mayBeOurs || (await this.#uploadTagOf(object)) !== uploadTag) throw error;
      }
    };
    await storeRetrier(this.#retryPolicy).until(attempt);
  }

  /**
   * Only Amazon S3 is known to honor the condition. Google Cloud Storage reportedly accepts it, and overwrites the object.
   * @returns the object's upload tag; null if there is no object, or if only the condition can tell
   */
  async #checkBeforeConditionalWrite(object: S3Object): Promise<string | null> {
    if (!(await hasCustomEndpoint(this.#client))) return null;
    try {
      return await this.#uploadTagOf(object).catch(async (error: unknown) => {
        // Some gateways fail every HEAD as if they were down. Unlike a store that is down, they still list objects.
        if (error instanceof StoreUnavailable && !(await this.#isListed(object))) return null;
        throw error;
      });
    } catch (error) {
      if (error instanceof StoreUnavailable) throw error;
      // The credentials may permit writes but no reads.
      return null;
    }
  }

  async #isListed({ Bucket, Key }: S3Object): Promise<boolean> {
    const { Contents = [] } = await this.#client.send(
      new ListObjectsV2Command({ Bucket, Prefix: Key, Delimiter: '/' }),
    );
    return Contents.some((listed) => listed.Key === Key);
  }

  /** Returns null if the object does not exist. */
  async #uploadTagOf(object: S3Object): Promise<string | null> {
    try {
      const { Metadata } = await this.#client.send(new HeadObjectCommand(object));
      return Metadata?.[UPLOAD_TAG] ?? 'untagged';
    } catch (error) {
      if (error instanceof ObjectMissing) return null;
      throw error;
    }
  }
}

/** Buckets with Object Lock require a checksum, and every store supports MD5. */
function withChecksum(body: Buffer): { readonly Body: Buffer; readonly ContentMD5: string } {
  return { Body: body, ContentMD5: createHash('md5').update(body).digest('base64') };
}
