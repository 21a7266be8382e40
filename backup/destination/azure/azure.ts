/** A container of Azure Blob Storage as a destination. */
import { createHash, randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import type { BlobDownloadResponseParsed, BlockBlobClient, ContainerClient } from '@azure/storage-blob';
import { BackupError } from '../../error.ts';
import { inParts } from '../../streams/in-parts.ts';
import { partBytesFor } from '../part-size.ts';
import { patient } from '../patient.ts';
import { readOn } from '../read-on.ts';
import { type Destination, ObjectExists, ObjectMissing, type Patience } from '../types.ts';
import { toBackupError } from './errors.ts';

export type AzureOptions = {
  readonly container: ContainerClient;
  /** What the names of all blobs begin with: empty, or ending with a slash. */
  readonly prefix: string;
  readonly patience: Patience;
};

/** The metadata that tells one's own blob from that of another. */
const MAKER = 'quorate_maker';
/** Makes a request fail where there is a blob already. */
const asNew = { conditions: { ifNoneMatch: '*' } };

export class AzureDestination implements Destination {
  readonly #container: ContainerClient;
  readonly #prefix: string;
  readonly #patience: Patience;

  constructor({ container, prefix, patience }: AzureOptions) {
    this.#container = container;
    this.#prefix = prefix;
    this.#patience = patience;
  }

  async list(directory: string): Promise<readonly string[]> {
    const prefix = this.#prefix + (directory === '' ? '' : `${directory}/`);
    const names: string[] = [];
    try {
      for await (const { name } of this.#container.listBlobsByHierarchy('/', { prefix })) {
        names.push(name.slice(prefix.length));
      }
    } catch (error) {
      throw toBackupError(error, this.#addressOf(prefix));
    }
    return names.filter(Boolean).sort();
  }

  async create(name: string, content: AsyncIterable<Uint8Array>, sizeBytes = 0): Promise<void> {
    const blob = this.#container.getBlockBlobClient(this.#prefix + name);
    const partBytes = partBytesFor(sizeBytes);
    const metadata = { [MAKER]: randomUUID() };
    const parts = inParts(content, partBytes);
    try {
      const first = await parts.next();
      const body = first.done === true ? Buffer.alloc(0) : first.value;
      if (body.length < partBytes) {
        return await this.#makeNew(blob, metadata, () => blob.upload(body, body.length, { ...asNew, metadata }));
      }
      // Nobody sees the blocks before their list is there, and what is in none goes after a week.
      const blocks = [await this.#stage(blob, body, 0)];
      for await (const part of parts) blocks.push(await this.#stage(blob, part, blocks.length));
      await this.#makeNew(blob, metadata, () => blob.commitBlockList(blocks, { ...asNew, metadata }));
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
        // Another blob may have taken the place of this one.
        const conditions = whole?.etag === undefined ? {} : { conditions: { ifMatch: whole.etag } };
        const answer = await blob.download(at, undefined, conditions);
        whole ??= answer;
        return bodyOf(answer, address);
      } catch (error) {
        if ((error as { code?: string }).code !== 'ConditionNotMet') throw toBackupError(error, address);
        throw new BackupError(`${address} was replaced while it was read`, { cause: error });
      }
    };
    return readOn(openAt, patient(this.#patience));
  }

  async remove(name: string): Promise<void> {
    const blob = this.#container.getBlockBlobClient(this.#prefix + name);
    try {
      await blob.deleteIfExists();
    } catch (error) {
      throw toBackupError(error, this.#addressOf(blob.name));
    }
  }

  async #stage(blob: BlockBlobClient, part: Buffer, number: number): Promise<string> {
    // All ids of a blob have the same length. They are one's own, as another may upload a blob of this name.
    const id = Buffer.from(`${randomUUID()}-${String(number).padStart(5, '0')}`).toString('base64');
    const transactionalContentMD5 = createHash('md5').update(part).digest();
    await patient(this.#patience).until(() =>
      blob.stageBlock(id, part, part.length, { transactionalContentMD5 }).catch((error: unknown) => {
        throw toBackupError(error, this.#addressOf(blob.name));
      }),
    );
    return id;
  }

  /** Sends the request that makes a blob, as often as it takes. @throws ObjectExists */
  async #makeNew(
    blob: BlockBlobClient,
    metadata: Readonly<Record<string, string>>,
    send: () => Promise<unknown>,
  ): Promise<void> {
    await patient(this.#patience).until(async () => {
      try {
        await send();
      } catch (exception) {
        const error = toBackupError(exception, this.#addressOf(blob.name));
        // Where an answer was lost, the next request finds a blob that is ours.
        if (!(error instanceof ObjectExists) || (await this.#makerOf(blob)) !== metadata[MAKER]) throw error;
      }
    });
  }

  async #makerOf(blob: BlockBlobClient): Promise<string | undefined> {
    try {
      return (await blob.getProperties()).metadata?.[MAKER];
    } catch (exception) {
      const error = toBackupError(exception, this.#addressOf(blob.name));
      if (error instanceof ObjectMissing) return undefined;
      throw error;
    }
  }

  #addressOf(name: string): string {
    return `azure://${this.#container.containerName}/${name}`;
  }
}

async function* bodyOf(answer: BlobDownloadResponseParsed, address: string): AsyncGenerator<Uint8Array, void> {
  try {
    yield* answer.readableStreamBody as AsyncIterable<Uint8Array>;
  } catch (error) {
    throw toBackupError(error, address);
  }
}
