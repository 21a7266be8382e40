/** The types of `/v1/limits`. */

/** The quota of a prefix. An omitted limit means unlimited. */
export type ApiPrefixLimits = { keys?: number; bytes?: number; writes_per_second?: number };
/** A prefix with its quota and usage. The usage is null until the responding member has counted it. */
export type ApiLimitedPrefix = ApiPrefixLimits & {
  prefix?: string;
  prefix_base64?: string;
  usage: { keys: number; bytes: number } | null;
};
export type ApiLimitedPrefixes = { limits: ApiLimitedPrefix[] };
/** Whether the prefix previously had a quota. */
export type ApiLimitResponse = { had_limit: boolean };
