/** A browser cannot resolve a package's name, so the member serves the package's browser build in place of this file. */
import * as diff from 'diff';

export default diff;
