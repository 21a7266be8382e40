/** Describes Ajv's errors. Of a union, only the alternative that is closest to the value counts. Pure. */
import type { ErrorObject } from 'ajv';
import { type Mismatch, UNKNOWN_NAME } from './schema.ts';

/** Validates a value against a part of the schema, or against all of it. */
export type ErrorsOf = (value: unknown, part?: unknown) => readonly ErrorObject[];

type Finding = Mismatch & { readonly keyword: string };

/** @param hasDynamicRef such a reference has another target in an alternative that is validated alone, so all count */
export function mismatchesOf(errorsOf: ErrorsOf, value: unknown, hasDynamicRef: boolean): Mismatch[] {
  const errors = errorsOf(value);
  return hasDynamicRef ? errors.map(describe) : findingsOf(errors, errorsOf);
}

/**
 * Ajv lists the errors of all alternatives just before the error of their union. Behind a `$ref`, nothing shows which
 * alternative an error belongs to, so each alternative is validated again.
 */
function findingsOf(errors: readonly ErrorObject[], errorsOf: ErrorsOf): Finding[] {
  const reversed: Finding[][] = [];
  for (let at = errors.length - 1; at >= 0; at--) {
    const error = errors[at]!;
    const own = describe(error);
    if (error.keyword !== 'anyOf' && error.keyword !== 'oneOf') {
      reversed.push([own]);
      continue;
    }
    // A `oneOf` stops at the second alternative that matches.
    const secondMatch: number | undefined = error.params['passingSchemas']?.[1];
    const alternatives = (error.schema as unknown[]).slice(0, secondMatch).map((part) => errorsOf(error.data, part));
    at -= alternatives.flat().length;
    if (secondMatch !== undefined || error.propertyName !== undefined) reversed.push([own]);
    else {
      const closest = chooseClosest(alternatives.map((one) => findingsOf(one, errorsOf)));
      reversed.push(closest.map((finding) => ({ ...finding, path: [...own.path, ...finding.path] })));
    }
  }
  return reversed.reverse().flat();
}

/** Prefers the alternatives with the value's type, then those with its discriminator, then those with few errors. */
function chooseClosest(alternatives: readonly Finding[][]): Finding[] {
  const ranked = alternatives.map((findings) => {
    const kind = findings.find(({ path, keyword }) => path.length === 0 && /^(?:type|const|enum)$/.test(keyword));
    if (kind !== undefined) return { distance: Number.POSITIVE_INFINITY, findings: [kind] };
    const discriminator = findings.find(({ path, keyword }) => path.length === 1 && keyword === 'const');
    if (discriminator !== undefined) return { distance: Number.MAX_SAFE_INTEGER, findings: [discriminator] };
    return { distance: findings.length, findings };
  });
  const shortest = Math.min(...ranked.map(({ distance }) => distance));
  const closest = ranked.filter(({ distance }) => distance === shortest).map(({ findings }) => findings);
  const [first, ...others] = closest[0]!;
  if (first === undefined || others.length > 0) return closest[0]!;
  const equals = closest.flat().filter(({ path }) => path.join('.') === first.path.join('.'));
  return [{ ...first, why: [...new Set(equals.map(({ why }) => why))].join(', or ') }];
}

function describe({ instancePath, keyword, params, message, propertyName }: ErrorObject): Finding {
  const path = instancePath
    .split('/')
    .slice(1)
    .map((segment) => segment.replaceAll('~1', '/').replaceAll('~0', '~'));
  const unknown: string | undefined = params['additionalProperty'] ?? params['unevaluatedProperty'];
  if (unknown !== undefined) return { path: [...path, unknown], keyword, why: UNKNOWN_NAME };
  const allowed: unknown[] | undefined = keyword === 'const' ? [params['allowedValue']] : params['allowedValues'];
  const why = allowed === undefined ? message! : `must be ${allowed.map((one) => JSON.stringify(one)).join(' or ')}`;
  if (propertyName !== undefined) return { path: [...path, propertyName], keyword, why: `has a name that ${why}` };
  return { path, keyword: allowed?.length === 1 ? 'const' : keyword, why };
}
