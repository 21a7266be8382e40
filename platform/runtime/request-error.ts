import type { ApiErrorBody, ApiErrorCode } from '../../client/api/errors.ts';

/** The reason why a request failed. `code` determines the HTTP status and the gRPC code. */
export class RequestError extends Error {
  readonly code: ApiErrorCode;
  readonly detail: Omit<ApiErrorBody['error'], 'code' | 'message'>;
  constructor(code: ApiErrorCode, message: string, detail: RequestError['detail'] = {}) {
    super(message);
    this.name = 'RequestError';
    this.code = code;
    this.detail = detail;
  }
}
