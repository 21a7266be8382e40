/** Asks the user to confirm a destructive action. */
import { createInterface } from 'node:readline/promises';

/** True only if the user types `yes`. The prompt goes to standard error, because standard output may be redirected. */
export async function isConsentTyped(question: string, input: NodeJS.ReadableStream = process.stdin): Promise<boolean> {
  process.stderr.write(`${question} Type yes: `);
  const lines = createInterface({ input });
  try {
    for await (const line of lines) return line.trim() === 'yes';
    return false;
  } finally {
    // Stop reading the input, which would otherwise keep the process alive.
    input.pause();
  }
}
