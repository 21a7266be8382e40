import * as z from 'zod';

const MAX_REPORTED_ITEMS = 20;

/**
 * Use it for every array in a request's schema. Zod creates an issue for each invalid item, and a body can hold a
 * million, so this ends the array after the first few.
 */
export function withFewIssues<Item extends z.ZodType>(list: z.ZodArray<Item>): z.ZodType<z.output<Item>[]> {
  return z.preprocess((json) => {
    if (!Array.isArray(json)) return json;
    const invalidAt = json.findIndex((item) => !list.element.safeParse(item).success);
    return invalidAt < 0 ? json : json.slice(0, invalidAt + MAX_REPORTED_ITEMS);
  }, list);
}
