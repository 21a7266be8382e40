/** Schemas for Kubernetes quantities, such as 256Mi. */
import * as z from 'zod';
import { quantityCompare, rules } from './rules.ts';

const quantity = z
  .string()
  .max(20)
  .regex(/^[0-9]+(\.[0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$/);

/** @param field the field name for the error message */
export function quantityBetween(field: string, min: string, max: string): z.ZodString {
  return quantity.meta(
    rules({
      rule: `${quantityCompare('self', '>=', `'${min}'`)} && ${quantityCompare('self', '<=', `'${max}'`)}`,
      message: `${field} must be between ${min} and ${max}`,
    }),
  );
}
