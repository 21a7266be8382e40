/** The earlier names of exported types, which keep working. */

import type {
  ApiCompactResponse,
  ApiDeleteResponse,
  ApiPutResponse,
  ApiRangeResponse,
  ApiTxnResponse,
} from './api/keys.ts';
import type { ApiKeepAliveResponse, ApiLeaseResponse, ApiLeaseRevokeResponse } from './api/leases.ts';
import type {
  ApiAddMemberResponse,
  ApiConfigResponse,
  ApiInitialMember,
  ApiTransferResponse,
} from './api/membership.ts';
import type { ApiLimitResponse } from './api/quotas.ts';
import type { ApiReplayResponse } from './api/replication.ts';
import type { InitialMember } from './cluster/bootstrap.ts';
import type { DeleteResponse, PutResponse, TxnResponse } from './keys/transaction.ts';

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
