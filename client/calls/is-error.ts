/**
 * Recognizes an error by its shape. `instanceof` fails for the platform's errors if the client runs in another realm,
 * as it does under Jest.
 */
export function isError(value: unknown): value is Error {
  const { name, message } = (value ?? {}) as Partial<Error>;
  return typeof name === 'string' && typeof message === 'string';
}
