/** Lets a long job share the member with other work. */
export interface Pacer {
  rowsScanned: number;
  /** Adds rows that needed no turn to `rowsScanned`, without any effect on the job's queue. */
  countUnpacedRows(rows: number): void;
  /**
   * Call before each slice of work, which should take a few milliseconds. Waits for memory, and then for a turn.
   *
   * @param rows the rows scanned since the last call
   * @param bytes the additional memory that the job needs; negative if it has freed some
   * @throws RequestError if the client is gone, its deadline has passed, or the memory can never be granted
   */
  pace(rows: number, bytes: number): Promise<void> | undefined;
  /** Reserves memory if it is available now. */
  tryHold(bytes: number): boolean;
  /** Frees reserved memory before the request ends. */
  release(bytes: number): void;
  /** Call before waiting for anything slow, such as the client, so that other jobs can run meanwhile. */
  endTurn(): void;
  /** Calls the listener when the job's request ends, or at once if it has ended. Returns a function that removes it. */
  onEnd(listener: (error: Error) => void): () => void;
}
