/**
 * Lists, samples and applies the mutants of a source file. Stryker's instrumenter finds them. Stryker's runner is not
 * used, because it cannot draw a sample, and does not support TypeScript 7.
 */
import { hash } from 'node:crypto';
import { createRequire } from 'node:module';

export type Mutant = {
  readonly file: string;
  /** `FILE:LINE:COLUMN`, which several mutants can share. */
  readonly position: string;
  /** The offsets of the replaced text. */
  readonly start: number;
  readonly end: number;
  readonly original: string;
  readonly replacement: string;
};

/** Both numbers count from zero. */
type Location = { readonly line: number; readonly column: number };
type StrykerMutant = {
  readonly location: { readonly start: Location; readonly end: Location };
  readonly mutatorName: string;
  readonly replacement: string;
  readonly status?: 'Ignored';
};
type Instrumenter = new (
  logger: object,
) => {
  instrument(files: readonly object[], options: object): Promise<{ readonly mutants: readonly StrykerMutant[] }>;
};

// An import would add the declarations of Babel to every type check.
const { Instrumenter }: { Instrumenter: Instrumenter } = createRequire(import.meta.url)(
  '@stryker-mutator/instrumenter',
);

/** An emptied string or object is nearly always a changed message or a type error, which says nothing about the tests. */
const EXCLUDED_MUTATORS = ['StringLiteral', 'ObjectLiteral'];
const SILENT = { info: () => {}, debug: () => {}, warn: () => {}, isDebugEnabled: () => false };

export async function mutantsOf(file: string, source: string): Promise<Mutant[]> {
  const { mutants } = await new Instrumenter(SILENT).instrument([{ name: file, content: source, mutate: true }], {
    plugins: null,
    excludedMutations: EXCLUDED_MUTATORS,
    ignorers: [],
  });
  const lineOffsets = [0, ...[...source.matchAll(/\n/g)].map(({ index }) => index + 1)];
  const offsetOf = ({ line, column }: Location): number => lineOffsets[line]! + column;
  return mutants
    .filter(({ status }) => status !== 'Ignored')
    .map(({ location: { start, end }, mutatorName, replacement }) => ({
      file,
      position: `${file}:${start.line + 1}:${start.column + 1}`,
      start: offsetOf(start),
      end: offsetOf(end),
      original: source.slice(offsetOf(start), offsetOf(end)),
      // The new operator has another precedence than the old one.
      replacement: mutatorName === 'LogicalOperator' ? `(${replacement})` : replacement,
    }));
}

/** The same seed selects the same mutants. Keeps their order. */
export function sample(mutants: readonly Mutant[], count: number, seed: string): Mutant[] {
  const ranks = mutants.map(({ position, end, replacement }) =>
    hash('sha256', [seed, position, end, replacement].join()),
  );
  const chosen = new Set(ranks.toSorted().slice(0, count));
  return mutants.filter((_, at) => chosen.has(ranks[at]!));
}

export function mutated(source: string, { start, end, replacement }: Mutant): string {
  return source.slice(0, start) + replacement + source.slice(end);
}
