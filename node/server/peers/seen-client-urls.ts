/**
 * Remembers the client URLs from the peers' handshakes across restarts, so that a health check of all listed URLs finds
 * a dead member. This covers the members that do not replicate their URLs: those of `quorate node`, and those of a
 * cluster that keeps an older data format for a rollback.
 */

import { isDeepStrictEqual } from 'node:util';
import type { LocalRecord } from '../../data-directory/types.ts';
import type { PeerState } from '../../transport/types.ts';
import type { ClientUrlRecord } from '../api/options.ts';

/** Member IDs are never reused, not even after a quorum recovery. */
export type UrlsByMember = Readonly<Record<number, readonly string[]>>;

export class SeenClientUrls implements ClientUrlRecord {
  readonly #record: LocalRecord<UrlsByMember>;
  #urls: UrlsByMember;

  static async open(record: LocalRecord<UrlsByMember>): Promise<SeenClientUrls> {
    // A damaged file must not stop the member. The next handshake replaces it.
    return new SeenClientUrls(record, (await record.read().catch(() => null)) ?? {});
  }

  private constructor(record: LocalRecord<UrlsByMember>, urls: UrlsByMember) {
    this.#record = record;
    this.#urls = urls;
  }

  of(id: number): readonly string[] | undefined {
    return this.#urls[id];
  }

  /** @param peers all peers, connected or not. Others are forgotten. */
  async update(peers: readonly Pick<PeerState, 'id' | 'hello'>[]): Promise<void> {
    const urls = Object.fromEntries(
      peers.map(({ id, hello }) => [
        id,
        hello === null ? (this.of(id) ?? []) : [hello.clientUrl, ...(hello.otherClientUrls ?? [])],
      ]),
    );
    if (isDeepStrictEqual(urls, this.#urls)) return;
    this.#urls = urls;
    await this.#record.write(urls);
  }
}
