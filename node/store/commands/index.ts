/** The commands and their results: their types, their properties and their errors. */

export {
  type AuthChange,
  type AuthState,
  byName,
  NO_AUTH,
  type Permission,
  type PermissionType,
  ROOT,
  type Role,
  type User,
} from './auth-state.ts';
export { COMMANDS, growsStore, isMemberCommand, namesKeys, payloadBytes } from './commands.ts';
export { countAfter, parseCounter } from './counter.ts';
export { CompactionsStopped, DamagedRecord, invariant, StoreError, UnknownEntry } from './errors.ts';
export { incrementsOf } from './increments.ts';
export { firstSpanOf, mainRangeOf } from './main-range.ts';
export { type PlainRange, rangeOf } from './range-of.ts';
export { isReadOnly } from './read-only.ts';
export { REFUSAL_PHRASES } from './refusal-phrases.ts';
export {
  acceptsWrites,
  isIncomplete,
  isStandby,
  PRIMARY,
  type Replication,
  sourceOf,
  wasStandbySince,
} from './replication-state.ts';
export { requiredFormatOf } from './required-format.ts';
export { itemBytes, responseBytes, resultBytes } from './result-bytes.ts';
export { writesOf } from './write-set.ts';
