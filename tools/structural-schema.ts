/**
 * Converts a JSON Schema from zod into the structural schema that a CRD requires: no `$ref`, no `additionalProperties`
 * next to `properties`, a type everywhere, and formats that tell kubectl and CEL the size of each number.
 */

type Schema = { readonly [key: string]: unknown };

export function structural(schema: Schema): Schema {
  const { type, properties, additionalProperties, items } = schema;
  const made: Record<string, unknown> = { ...kept(schema), ...typeOf(schema) };
  if (properties !== undefined) {
    made['properties'] = Object.fromEntries(
      Object.entries(properties as Record<string, Schema>).map(([name, inner]) => [name, structural(inner)]),
    );
  }
  if (isOpen(additionalProperties)) {
    made['x-kubernetes-preserve-unknown-fields'] = true;
  } else if (properties === undefined && typeof additionalProperties === 'object') {
    made['additionalProperties'] = structural(additionalProperties as Schema);
  }
  if (type === 'array') made['items'] = structural(items as Schema);
  if (made['default'] !== undefined) made['default'] = completed(made['default'], made);
  return made;
}

/**
 * Adds the defaults of an object's fields to the object's own default. The API server evaluates validation rules
 * against the object's default before it applies the defaults of the fields.
 */
function completed(value: unknown, { properties }: Schema): unknown {
  if (properties === undefined) return value;
  const made: Record<string, unknown> = { ...(value as Schema) };
  for (const [name, inner] of Object.entries(properties as Record<string, Schema>)) {
    if (made[name] === undefined && inner['default'] !== undefined) made[name] = inner['default'];
  }
  return made;
}

const keptKeys = [
  'description',
  'default',
  'enum',
  'required',
  'minLength',
  'maxLength',
  'minItems',
  'maxItems',
  'maxProperties',
  'x-kubernetes-validations',
  'x-kubernetes-list-type',
  'x-kubernetes-list-map-keys',
] as const;

const known: ReadonlySet<string> = new Set([
  ...keptKeys,
  '$schema',
  'type',
  'properties',
  'additionalProperties',
  'propertyNames',
  'items',
  'pattern',
  'format',
  'minimum',
  'maximum',
  'anyOf',
  'x-kubernetes-int-or-string',
]);

function kept(schema: Schema): Schema {
  const unknown = Object.keys(schema).filter((key) => !known.has(key));
  // Silently dropping a keyword would leave zod enforcing a rule that the API server does not.
  if (unknown.length > 0) throw new Error(`a structural schema does not support ${unknown.join(', ')}`);
  return Object.fromEntries(keptKeys.filter((key) => schema[key] !== undefined).map((key) => [key, schema[key]]));
}

function typeOf(schema: Schema): Schema {
  const { type, pattern, format } = schema;
  if (schema['x-kubernetes-int-or-string'] === true) return { 'x-kubernetes-int-or-string': true, pattern };
  // The format is sufficient. zod adds the pattern only for validators that do not support the format.
  if (format !== undefined) return { type, format };
  if (type === 'integer') return integer(schema as { minimum?: number; maximum?: number });
  if (type === undefined) throw new Error(`no type in ${JSON.stringify(schema)}`);
  return pattern === undefined ? { type } : { type, pattern };
}

function integer({ minimum, maximum }: { readonly minimum?: number; readonly maximum?: number }): Schema {
  const fits = maximum !== undefined && maximum < 2 ** 31;
  return {
    type: 'integer',
    format: fits ? 'int32' : 'int64',
    ...(minimum === undefined || minimum === Number.MIN_SAFE_INTEGER ? {} : { minimum }),
    ...(maximum === undefined || maximum === Number.MAX_SAFE_INTEGER ? {} : { maximum }),
  };
}

/** Whether arbitrary additional fields are allowed, which is written as `{}`. */
function isOpen(additionalProperties: unknown): boolean {
  return (
    typeof additionalProperties === 'object' &&
    additionalProperties !== null &&
    Object.keys(additionalProperties).length === 0
  );
}
