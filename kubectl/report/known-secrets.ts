/**
 * Finds possible secrets in Kubernetes objects, so that `kubectl quorate report` can also redact them from logs and
 * messages. Pure.
 */
import { findPasswordFragments } from '../../platform/runtime/url-secrets.ts';

/** Environment variables whose values are not secret, and which a useful report needs. */
const PLAIN_VARIABLES: ReadonlySet<string> = new Set(['POD_NAME', 'POD_NAMESPACE', 'MALLOC_ARENA_MAX']);

/** Fields with free-form user input that is passed to a container or another program. */
const FREE_FIELDS: ReadonlySet<string> = new Set(['args', 'command', 'data', 'stringData']);

/**
 * Returns possible secrets at any depth of the object: environment variable values, arguments, annotations and parts of
 * URLs.
 */
export function secretsIn(object: unknown): string[] {
  if (Array.isArray(object)) return object.flatMap(secretsIn);
  if (typeof object !== 'object' || object === null) return [];
  return Object.entries(object).flatMap(([name, value]): string[] => {
    if (name === 'env' && Array.isArray(value)) return value.flatMap(valueOfVariable);
    if (name === 'annotations') return Object.entries(value as object).flatMap(valueOfAnnotation);
    if (name === 'url' && typeof value === 'string') return partsOfUrl(value);
    if (FREE_FIELDS.has(name)) return textsIn(value).flatMap(valueOfArgument);
    return secretsIn(value);
  });
}

/**
 * The value of an annotation, if it may be a secret. The annotations of Kubernetes and its tools are skipped. They
 * contain only names, times, or a whole serialized object, which would never appear verbatim elsewhere.
 */
function valueOfAnnotation([name, value]: readonly [string, unknown]): string[] {
  const isPlain = /(?:^|\.)(?:kubernetes\.io|k8s\.io|quorate\.dev|argoproj\.io|helm\.sh)\//.test(name);
  return isPlain || typeof value !== 'string' ? [] : [value];
}

function valueOfVariable(variable: { readonly name?: string; readonly value?: string }): string[] {
  const { name = '', value } = variable;
  return value === undefined || PLAIN_VARIABLES.has(name) ? [] : [value];
}

/** The value in `--flag=value`, if it may be a secret. Numbers, sizes, paths and addresses are not secrets. */
function valueOfArgument(argument: string): string[] {
  const value = argument.replace(/^--?[\w-]+=/, '');
  const isPlain = /^(?:--?[\w-]+|[\d.]+\w{0,3}|\/[\w./-]*|\$\(\w+\).*|\[::\]:\d+|[a-z]+)$/.test(value);
  return isPlain || value.includes('$(') ? [] : [value];
}

function partsOfUrl(text: string): string[] {
  if (!URL.canParse(text)) return [text];
  const { username, password, pathname, search, searchParams } = new URL(text);
  const parts = [...findPasswordFragments(text), username, password, pathname, search, ...searchParams.values()];
  return parts.filter((part) => part.length > 1);
}

function textsIn(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(textsIn) : [];
}
