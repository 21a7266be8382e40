/** The encodings of log entries and of the values in them. */

export { decodeProposal, decodeUnlessKeyOperation, encodeProposal, originOf, stampTime } from './codec.ts';
export { decodeLineage, encodeLineage } from './lineage-codec.ts';
export { decodeReplays, encodeReplays } from './replays-codec.ts';
