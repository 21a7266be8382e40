/**
 * Stores the lineage. It needs no data format, because no command reads it. Earlier releases keep the row without
 * updating it, so the row names the cluster and the index that it describes.
 */

import { type Lineage, unknownLineage } from '../../cluster/lineage.ts';
import { decodeLineage, encodeLineage } from '../../codec/lineage-codec.ts';
import type { EngineOperation } from '../engine.ts';
import { metaKey } from './row-keys.ts';

export const LINEAGE_ROW: Buffer = metaKey('lineage');

export function putLineage(clusterId: string, lineage: Lineage): EngineOperation {
  return { kind: 'Put', key: LINEAGE_ROW, value: Buffer.from(`${clusterId} ${encodeLineage(lineage)}`) };
}

/** The lineage of a state that has this row, cluster ID and applied index. */
export function lineageInRow(row: Buffer | null, clusterId: string, index: number): Lineage {
  const [storedId, text] = row?.toString().split(' ') ?? [];
  if (storedId !== clusterId || text === undefined) return unknownLineage(index);
  const stored = decodeLineage(text);
  return stored.index === index ? stored : unknownLineage(index);
}
