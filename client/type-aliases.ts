/** The earlier names of exported types, which keep working. */

import type { InitialMember } from './bootstrap.ts';
import type { DeleteResponse, PutResponse, TxnResponse } from './transaction.ts';
import type {
  ApiAddMemberResponse,
  ApiCompactResponse,
  ApiConfigResponse,
  ApiDeleteResponse,
  ApiInitialMember,
  ApiKeepAliveResponse,
  ApiLeaseResponse,
  ApiLeaseRevokeResponse,
  ApiLimitResponse,
  ApiPutResponse,
  ApiRangeResponse,
  ApiReplayResponse,
  ApiTransferResponse,
  ApiTxnResponse,
} from './types.ts';

/** @deprecated Use `InitialMember`. */
export type Founder = InitialMember;
/** @deprecated Use `DeleteResponse`. */
export type DeleteAnswer = DeleteResponse;
/** @deprecated Use `PutResponse`. */
export type PutAnswer = PutResponse;
/** @deprecated Use `TxnResponse`. */
export type TxnAnswer = TxnResponse;
/** @deprecated Use `ApiAddMemberResponse`. */
export type ApiAddMemberAnswer = ApiAddMemberResponse;
/** @deprecated Use `ApiCompactResponse`. */
export type ApiCompactAnswer = ApiCompactResponse;
/** @deprecated Use `ApiConfigResponse`. */
export type ApiConfigAnswer = ApiConfigResponse;
/** @deprecated Use `ApiDeleteResponse`. */
export type ApiDeleteAnswer = ApiDeleteResponse;
/** @deprecated Use `ApiInitialMember`. */
export type ApiFounder = ApiInitialMember;
/** @deprecated Use `ApiKeepAliveResponse`. */
export type ApiKeepAliveAnswer = ApiKeepAliveResponse;
/** @deprecated Use `ApiLeaseResponse`. */
export type ApiLeaseAnswer = ApiLeaseResponse;
/** @deprecated Use `ApiLeaseRevokeResponse`. */
export type ApiLeaseRevokeAnswer = ApiLeaseRevokeResponse;
/** @deprecated Use `ApiLimitResponse`. */
export type ApiLimitAnswer = ApiLimitResponse;
/** @deprecated Use `ApiPutResponse`. */
export type ApiPutAnswer = ApiPutResponse;
/** @deprecated Use `ApiRangeResponse`. */
export type ApiRangeAnswer = ApiRangeResponse;
/** @deprecated Use `ApiReplayResponse`. */
export type ApiReplayAnswer = ApiReplayResponse;
/** @deprecated Use `ApiTransferResponse`. */
export type ApiTransferAnswer = ApiTransferResponse;
/** @deprecated Use `ApiTxnResponse`. */
export type ApiTxnAnswer = ApiTxnResponse;
