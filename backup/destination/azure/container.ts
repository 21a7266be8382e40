/**
 * Finds the account and credentials as Azure's own tools do: from environment variables, or else from a managed or
 * workload identity.
 */
import { BlobServiceClient, type ContainerClient, StorageSharedKeyCredential } from '@azure/storage-blob';
import { findProxyProblem } from '../../../platform/runtime/proxy/variables.ts';
import { PermanentError } from '../../error.ts';
import { bypassOptions, readProxy } from './proxy.ts';

/** The SDK retries only briefly. Longer retries follow the caller's retry policy. */
const retryOptions = { maxTries: 3, retryDelayInMs: 100, maxRetryDelayInMs: 2000, tryTimeoutInMs: 300_000 };

/** @throws PermanentError */
export async function openContainer(name: string): Promise<ContainerClient> {
  const { AZURE_STORAGE_ACCOUNT: account, AZURE_STORAGE_CONNECTION_STRING: connectionString } = process.env;
  if (!account && !connectionString) {
    throw new PermanentError(`azure://${name}: no storage account is configured: set AZURE_STORAGE_ACCOUNT`);
  }
  try {
    const service = connectionString ? openConnectionString(connectionString) : await openAccount(account!);
    return service.getContainerClient(name);
  } catch (error) {
    const advice = findProxyProblem(readProxy()) ?? 'check the AZURE_STORAGE_* environment variables';
    const message = `azure://${name}: ${(error as Error).message} (${advice})`;
    throw new PermanentError(message, { cause: error });
  }
}

function openConnectionString(connectionString: string): BlobServiceClient {
  const { url } = BlobServiceClient.fromConnectionString(connectionString);
  return BlobServiceClient.fromConnectionString(connectionString, { retryOptions, ...bypassOptions(url) });
}

async function openAccount(account: string): Promise<BlobServiceClient> {
  const {
    AZURE_STORAGE_KEY: key,
    AZURE_STORAGE_SAS_TOKEN: sasToken,
    AZURE_STORAGE_SERVICE_ENDPOINT: endpoint,
  } = process.env;
  const url = endpoint || `https://${account}.blob.core.windows.net`;
  const options = { retryOptions, ...bypassOptions(url) };
  if (key) return new BlobServiceClient(url, new StorageSharedKeyCredential(account, key), options);
  if (sasToken) return new BlobServiceClient(`${url}?${sasToken.replace(/^\?/, '')}`, undefined, options);
  const { DefaultAzureCredential } = await import('@azure/identity');
  // An authority host from the environment is trusted, so it needs no instance discovery.
  const disableInstanceDiscovery = Boolean(process.env['AZURE_AUTHORITY_HOST']);
  return new BlobServiceClient(url, new DefaultAzureCredential({ disableInstanceDiscovery }), options);
}
