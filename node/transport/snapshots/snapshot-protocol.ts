/**
 * The snapshot protocol, which runs on a dedicated connection:
 *
 * 1. The sender offers a snapshot, and the receiver responds with the chunk to start from.
 * 2. The sender sends chunks, and the receiver acknowledges each after writing it.
 * 3. The sender signals the end, and the receiver reports whether it installed the snapshot.
 *
 * At most `WINDOW_CHUNKS` chunks are in flight. The receiver therefore never has to pause reading, and pings still get
 * through.
 */
export const WINDOW_CHUNKS = 4;
