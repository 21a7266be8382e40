/** Configures the SDK's client for S3-compatible stores and for HTTP proxies. */
import { S3Client } from '@aws-sdk/client-s3';
import { hasProxyVariable } from '../../../platform/runtime/proxy/variables.ts';
import { codeOf, toBackupError } from './errors.ts';
import { createProxyHandler, needsProxyHandler } from './proxy.ts';

const CONNECT_WITHIN_MS = 10_000;
/** Error codes of stores that require virtual-hosted addressing: Alibaba OSS, Tencent COS, Volcengine TOS. */
const PATH_STYLE_REFUSALS: ReadonlySet<string> = new Set([
  'SecondLevelDomainForbidden',
  'PathStyleDomainForbidden',
  'InvalidPathAccess',
]);

/**
 * @param address the bucket's address, for error messages
 * @param endpoint the URL of a store other than AWS; null uses the SDK's own configuration
 */
export function openClient(address: string, endpoint: string | null, idleTimeoutMs: number): S3Client {
  const isElsewhere = endpoint !== null || process.env['AWS_ENDPOINT_URL_S3'] || process.env['AWS_ENDPOINT_URL'];
  const timeouts = { connectionTimeout: CONNECT_WITHIN_MS, socketTimeout: idleTimeoutMs };
  const client = new S3Client({
    ...(endpoint === null ? {} : { endpoint }),
    // Most S3-compatible stores need path-style addressing, and some reject the newer checksums.
    forcePathStyle: Boolean(isElsewhere),
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: needsProxyHandler() ? createProxyHandler(timeouts) : timeouts,
    // The SDK sends large bodies with `Expect: 100-continue` on a connection that bypasses the proxy, so disable that
    // header.
    ...(hasProxyVariable() && { expectContinueHeader: false }),
  });
  client.middlewareStack.add(
    (next) => async (call) => {
      try {
        return await next(call).catch((error: unknown) => {
          if (!PATH_STYLE_REFUSALS.has(codeOf(error))) throw error;
          // The SDK reads this for each request, so all later requests use virtual-hosted addressing.
          client.config.forcePathStyle = false;
          return next(call);
        });
      } catch (error) {
        const { Key, Prefix = '' } = call.input as { readonly Key?: string; readonly Prefix?: string };
        throw toBackupError(error, `${address}${Key ?? Prefix}`);
      }
    },
    { step: 'initialize', priority: 'high', name: 'wordErrors' },
  );
  return client;
}

/** Whether an option, a variable or an AWS profile replaces Amazon's endpoint. */
export async function hasCustomEndpoint({ config }: S3Client): Promise<boolean> {
  return config.isCustomEndpoint === true || Boolean(await config.serviceConfiguredEndpoint?.());
}
