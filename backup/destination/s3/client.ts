/** The SDK's client, set up for stores that are not AWS, and for networks whose way out is a proxy. */
import { S3Client } from '@aws-sdk/client-s3';
import { codeOf, toBackupError } from './errors.ts';

const CONNECT_WITHIN_MS = 10_000;
/** What stores say that want the bucket in the host name: Alibaba OSS, Tencent COS, Volcengine TOS. */
const PATH_STYLE_REFUSALS: ReadonlySet<string> = new Set([
  'SecondLevelDomainForbidden',
  'PathStyleDomainForbidden',
  'InvalidPathAccess',
]);

/**
 * @param address of the bucket, for errors
 * @param endpoint the URL of a store that is not AWS; null: as the SDK's own settings say
 */
export function openClient(address: string, endpoint: string | null, idleTimeoutMs: number): S3Client {
  const isElsewhere = endpoint !== null || process.env['AWS_ENDPOINT_URL_S3'] || process.env['AWS_ENDPOINT_URL'];
  const isBehindProxy = Object.keys(process.env).some((name) => /^https?_proxy$/i.test(name));
  const client = new S3Client({
    ...(endpoint === null ? {} : { endpoint }),
    // Most stores that are not AWS have no host for each bucket, and some refuse the newer checksums.
    forcePathStyle: Boolean(isElsewhere),
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: {
      connectionTimeout: CONNECT_WITHIN_MS,
      socketTimeout: idleTimeoutMs,
      // Without this, the SDK's agents know of no proxy. It gives the same to what fetches the credentials.
      httpAgent: { proxyEnv: process.env },
      httpsAgent: { proxyEnv: process.env },
    },
    // The SDK sends large bodies once the store wants them, so that a refusal is read: but past any proxy.
    ...(isBehindProxy && { expectContinueHeader: false }),
  });
  client.middlewareStack.add(
    (next) => async (call) => {
      try {
        return await next(call).catch((error: unknown) => {
          if (!PATH_STYLE_REFUSALS.has(codeOf(error))) throw error;
          // The SDK reads this for each request, so all later ones go the right way at once.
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
