import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { crdReferencePage } from './crd-reference.ts';

const address = { type: 'object', properties: { host: { type: 'string' }, port: { type: 'integer' } } };
const spec = {
  type: 'object',
  required: ['name', 'size'],
  'x-kubernetes-validations': [{ rule: 'true', message: 'size must be odd' }],
  properties: {
    name: { type: 'string', description: 'Either a|b or <name>, as in 0 * * or `*`.' },
    size: { type: 'integer', minimum: 0, maximum: 9, default: 3, description: 'Size. Defaults to 3.' },
    storage: {
      type: 'object',
      default: { mode: 'Retain' },
      properties: { mode: { type: 'string', enum: ['Retain', 'Delete'], default: 'Retain' } },
    },
    limits: { type: 'object', default: { cpu: 1 }, additionalProperties: { 'x-kubernetes-int-or-string': true } },
    source: address,
    target: { ...address, description: 'Target.' },
    windows: {
      type: 'array',
      items: {
        type: 'object',
        required: ['start'],
        'x-kubernetes-validations': [{ rule: 'true', message: 'start must be a cron expression' }],
        properties: { start: { type: 'string' } },
      },
    },
  },
};
const status = { type: 'object', properties: { leader: { type: 'string', description: 'Leader.' } } };
const crd = {
  spec: {
    group: 'example.dev',
    names: { kind: 'Thing', singular: 'thing' },
    versions: [{ name: 'v1', schema: { openAPIV3Schema: { description: 'A thing.', properties: { spec, status } } } }],
  },
};

test('the reference lists nested fields with their types and defaults, and all validation rules', () => {
  const lines = crdReferencePage([stringify(crd)]).split('\n');
  assert.deepEqual(
    lines.filter((line) => /^(?:\| `|- )/.test(line)),
    [
      '| `spec.name` | string | Required | Either a\\|b or \\<name>, as in 0 \\* \\* or `*`. |',
      '| `spec.size` | integer, 0 to 9 | `3` | Size. |',
      '| `spec.storage` | object |  |  |',
      '| `spec.storage.mode` | `Retain`, `Delete` | `Retain` |  |',
      '| `spec.limits` | map of integer or string | `{ "cpu": 1 }` |  |',
      '| `spec.source` | object |  |  |',
      '| `spec.source.host` | string |  |  |',
      '| `spec.source.port` | integer |  |  |',
      '| `spec.target` | object |  | Target. Has the fields of `spec.source`. |',
      '| `spec.windows` | list of object |  |  |',
      '| `spec.windows[].start` | string | Required |  |',
      '- size must be odd',
      '- start must be a cron expression',
      '| `status.leader` | string | Leader. |',
    ],
  );
});
