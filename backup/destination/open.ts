import { BackupError, PermanentError } from '../error.ts';
import { DirectoryDestination } from './directory.ts';
import type { Destination, RetryPolicy } from './types.ts';

export type StoreOptions = {
  /** The endpoint of an S3-compatible store other than AWS. */
  readonly s3Endpoint?: string | undefined;
  readonly retryPolicy: RetryPolicy;
};

/** @param address a directory path, `s3://BUCKET/PREFIX` or `azure://CONTAINER/PREFIX` */
export async function openDestination(
  address: string,
  { s3Endpoint, retryPolicy }: StoreOptions,
): Promise<Destination> {
  if (!/^[a-z][a-z\d+.-]*:\/\//i.test(address)) return new DirectoryDestination(address);
  const [, scheme, name, path] = /^(s3|azure):\/\/([a-z\d][\w.-]+)(?:\/+(.*?))?\/*$/i.exec(address) ?? [];
  // Errors and reports quote both URLs. An `@` in the prefix of a valid address is only part of a name.
  if ((scheme === undefined && address.includes('@')) || s3Endpoint?.includes('@')) {
    throw new BackupError(
      'the URL of a backup destination must not contain credentials: set the AWS_* or AZURE_* variables instead',
    );
  }
  if (scheme === undefined || name === undefined) {
    throw new BackupError(
      `${address}: unsupported backup destination; use a directory, s3://BUCKET/PREFIX or azure://CONTAINER/PREFIX`,
    );
  }
  const prefix = path ? `${path}/` : '';
  // The SDKs are large, so each is loaded only when needed.
  if (scheme.toLowerCase() === 's3') {
    const { S3Destination } = await import('./s3/s3.ts');
    return new S3Destination({ bucket: name, prefix, endpoint: s3Endpoint ?? null, retryPolicy });
  }
  const [{ AzureDestination }, { openContainer }] = await Promise.all([
    import('./azure/azure.ts'),
    import('./azure/container.ts'),
  ]).catch((error: unknown) => {
    // The code has the prefix ERR_ in an ES module, but not in the CommonJS bundle.
    if (!(error as { code?: string }).code?.endsWith('MODULE_NOT_FOUND')) throw error;
    const message = `${address}: the Azure SDK is not installed: reinstall Quorate with its optional dependencies`;
    throw new PermanentError(message, { cause: error });
  });
  return new AzureDestination({ container: await openContainer(name), prefix, retryPolicy });
}
