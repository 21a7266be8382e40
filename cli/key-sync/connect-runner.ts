/** Connects a command that writes many keys within the cluster's quotas. */
import type { Client } from '../../client/client.ts';
import type { QuorateError } from '../../client/errors.ts';
import { type ConnectionOptions, clientOptions } from '../connection.ts';
import { StepRunner } from './step-runner.ts';
import { readWriteRates, type WriteRateOf } from './write-rate.ts';

export type Connection = { readonly client: Client; readonly runner: StepRunner; readonly writeRateOf: WriteRateOf };

export async function connectRunner(options: ConnectionOptions): Promise<Connection> {
  const { createClient } = await import('../../client/client.ts');
  const settings = await clientOptions(options);
  let isThrottled = false;
  const onRetry = (error: QuorateError): void => {
    isThrottled ||= error.code === 'rate_limited';
    settings.onRetry?.(error);
  };
  const client = createClient({ ...settings, onRetry });
  const writeRateOf = await readWriteRates(client);
  return { client, runner: new StepRunner(client, writeRateOf, () => isThrottled), writeRateOf };
}
