/**
 * A batch's fill is the size of its payload without the zeros at the end of each sector. Every byte that a torn write
 * loses lowers the fill, and other damage almost never does. A sector of zeros alone would prove nothing, because values
 * can contain zeros.
 */

/** The smallest unit that a disk writes atomically. */
const SECTOR_BYTES = 512;

/** @param position the file offset of the first piece */
export function measureFill(pieces: readonly Uint8Array[], position: number): number {
  let fill = 0;
  let countedTo = position;
  let pieceAt = position;
  for (const piece of pieces) {
    for (let sector = pieceAt - (pieceAt % SECTOR_BYTES); sector < pieceAt + piece.length; sector += SECTOR_BYTES) {
      const start = Math.max(0, sector - pieceAt);
      let end = Math.min(piece.length, sector + SECTOR_BYTES - pieceAt);
      while (end > start && piece[end - 1] === 0) end--;
      if (end === start) continue;
      fill += pieceAt + end - Math.max(sector, countedTo);
      countedTo = pieceAt + end;
    }
    pieceAt += piece.length;
  }
  return fill;
}

/** Tripled, so that a flipped bit never gives another valid fill. Inverted, so that the highest byte is not zero. */
export function encodeFill(fill: number): number {
  return ~(3 * fill) >>> 0;
}

/** Returns null if the field is damaged. */
export function decodeFill(field: number): number | null {
  const fill = (~field >>> 0) / 3;
  return Number.isInteger(fill) ? fill : null;
}
