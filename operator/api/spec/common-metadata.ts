/** `spec.commonMetadata`. It is validated strictly, because one invalid label would block the writes of every object. */
import * as z from 'zod';
import { argoCdProtection } from '../names.ts';
import { rules } from '../rules.ts';
import { reservedKeysRule } from './fields.ts';

const NAME = '[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?';
const DNS_LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?';

/** Controllers set these keys on pods and claims, and depend on their values. */
const CONTROLLER_KEYS = [
  '(apps|batch|deployment|kubectl|pv|statefulset|volume)[.]kubernetes[.]io/.*',
  'controller-revision-hash|controller-uid|job-name|pod-template-hash',
  ...Object.keys(argoCdProtection),
].join('|');

function metadataMap(field: 'labels' | 'annotations', value: z.ZodString): z.ZodRecord<z.ZodString, z.ZodString> {
  return z.record(z.string(), value).meta({
    maxProperties: 64,
    ...rules(
      reservedKeysRule(field),
      {
        rule: `self.all(k, k.size() <= 253 && k.matches('^(${DNS_LABEL}([.]${DNS_LABEL})*/)?${NAME}$'))`,
        message: 'each key must be a valid Kubernetes label key, such as team or example.com/team',
      },
      {
        rule: `self.all(k, !k.matches('^(${CONTROLLER_KEYS})$'))`,
        message:
          "keys that Kubernetes sets on pods and claims, and Argo CD's sync-options and compare-options, are reserved",
      },
    ),
  });
}

export const validLabels = metadataMap(
  'labels',
  z
    .string()
    .max(63)
    .regex(new RegExp(`^(${NAME})?$`)),
);

export const commonMetadata = z.object({
  labels: validLabels.optional().describe('Additional labels.'),
  annotations: metadataMap('annotations', z.string().max(1024)).optional().describe('Additional annotations.'),
});
