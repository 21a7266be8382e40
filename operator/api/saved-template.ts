/** The proven pod template, as a StatefulSet's annotation stores it. */
import * as z from 'zod';
import { annotations } from './names.ts';

const containers = z.array(z.looseObject({ name: z.string() }));
const savedTemplate = z.object({
  hash: z.string(),
  /** The newest data format that the template's image supports. */
  format: z.int(),
  template: z.looseObject({ spec: z.looseObject({ containers, initContainers: containers.exactOptional() }) }),
});

/** Null if the annotation is absent or damaged. */
export function readSavedTemplate(
  present: Readonly<Record<string, string>> = {},
): z.output<typeof savedTemplate> | null {
  const text = present[annotations.provenTemplate];
  if (text === undefined) return null;
  try {
    // The schema's output would have another key order, and would thus change the annotation when it is saved again.
    const saved: z.output<typeof savedTemplate> = JSON.parse(text);
    return savedTemplate.safeParse(saved).success ? saved : null;
  } catch {
    return null;
  }
}
