/** The seed of randomized tests. The nightly run sets QUORATE_SEED to a new one; set it to replay a failure. */
export const seed: number = Number(process.env['QUORATE_SEED'] || 1);

if (!Number.isSafeInteger(seed)) throw new Error(`QUORATE_SEED must be an integer, not ${process.env['QUORATE_SEED']}`);
