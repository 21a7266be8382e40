/** The part of `Headers` that the client uses. The class itself is slow, and would load `fetch`. */
export class HeaderList {
  /** Alternating names and values. */
  readonly #raw: readonly string[];

  constructor(raw: readonly string[]) {
    this.#raw = raw;
  }

  get(name: string): string | null {
    const [raw, wanted] = [this.#raw, name.toLowerCase()];
    let found: string | null = null;
    for (let at = 0; at < raw.length; at += 2) {
      if (raw[at]!.length !== wanted.length || raw[at]!.toLowerCase() !== wanted) continue;
      found = found === null ? raw[at + 1]! : `${found}, ${raw[at + 1]}`;
    }
    return found;
  }

  /** Lets a wrapper copy the response with `new Response(response.body, response)`. */
  *[Symbol.iterator](): Generator<[name: string, value: string]> {
    for (let at = 0; at < this.#raw.length; at += 2) yield [this.#raw[at]!.toLowerCase(), this.#raw[at + 1]!];
  }
}
