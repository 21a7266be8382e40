/** Limits the size of a settings file, which aliases and long names can expand without bounds. Pure. */

const MAX_NAMES = 1_000_000;
const MAX_CHARACTERS = 64 * 2 ** 20;

/** Counts one name or list item of this size, and aborts at the limit. */
export type CountExpansion = (characters: number, position: string) => void;

export function limitExpansion(abort: (position: string, why: string) => never): CountExpansion {
  let [nameCount, characterCount] = [0, 0];
  return (characters, position) => {
    characterCount += characters;
    if (++nameCount > MAX_NAMES || characterCount > MAX_CHARACTERS)
      abort(position, 'the object is too large once its aliases and nested names are expanded: split the file');
  };
}
