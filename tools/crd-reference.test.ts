import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import { crdReferencePage } from './crd-reference.ts';

const address = { type: 'object', properties: { host: { type: 'string' }, port: { type: 'integer' } } };
const spec = {
  type: 'object',
  required: ['name', 'size'],
  properties: {
    name: { type: 'string', description: 'Either a|b or <name>, as in 0 * * or `*`.' },
    size: { type: 'integer', minimum: 0, maximum: 9, default: 3, description: 'Size. It can grow. Defaults to 3.' },
    storage: {
      type: 'object',
      default: { mode: 'Retain' },
      properties: { mode: { type: 'string', enum: ['Retain', 'Delete'], default: 'Retain' }, source: address },
    },
    probe: { description: 'Probe, as in a Pod. It runs last.', properties: { path: { type: 'string' } } },
    volumes: { description: 'Additional volumes, as in a Pod.', items: { properties: { name: {} } } },
    target: address,
    secret: {
      description: 'Secret.',
      required: ['name'],
      properties: { name: { description: 'Name.' }, key: { description: 'Key.', default: 'password' } },
    },
    retries: { minimum: 1, maximum: 5, default: 2, description: 'Number of retries.' },
    windows: {
      type: 'array',
      items: {
        type: 'object',
        required: ['start'],
        properties: { start: { type: 'string' } },
      },
    },
  },
};
const status = {
  properties: {
    term: { description: 'Term.', minimum: 0 },
    leader: { description: 'Leader.', properties: { address, role: { enum: ['A', 'B'] } } },
  },
};
const crd = {
  spec: {
    group: 'example.dev',
    names: { kind: 'Thing', singular: 'thing' },
    versions: [{ name: 'v1', schema: { openAPIV3Schema: { description: 'A thing.', properties: { spec, status } } } }],
  },
};

test('the reference names every field, and lists a shared structure under its least nested field', () => {
  const lines = crdReferencePage([stringify(crd)]).split('\n');
  assert.deepEqual(
    lines.filter((line) => /^(?:- `|Other fields)/.test(line)),
    [
      '- `spec.name`: Either a|b or \\<name>, as in 0 \\* \\* or `*`. Required.',
      '- `spec.size`: Size. It can grow. Range: 0–9. Default: `3`.',
      '- `spec.storage.mode`: One of `Retain`, `Delete`. Default: `Retain`.',
      '- `spec.storage.source`: Has the fields of `spec.target`.',
      '- `spec.probe`: Probe, as in a Pod. It runs last. Fields: `path`.',
      '- `spec.target.host`',
      '- `spec.target.port`',
      '- `spec.secret`: Fields: `name` (required), `key` (default: `password`).',
      '- `spec.windows[]`',
      '- `spec.windows[].start`: Required.',
      'Other fields: `spec.volumes[]`, `spec.retries` (range: 1–5; default: `2`).',
      '- `status.leader`: Leader. Fields: `address`, `address.host`, `address.port`, `role` (A, B).',
      'Other fields: `status.term`.',
    ],
  );
});
