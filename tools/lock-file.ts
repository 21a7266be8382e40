/**
 * Finds and fixes entries in package-lock.json that would break an installation:
 * - npm omits optional packages for other platforms if the registry lacked them when the lock file was written. Every
 *   later `npm ci` then fails with "Missing: … from lock file".
 * - npm runs a package's install script if the lock file says that it has one. Our dependencies work without their
 *   scripts. If a system library is missing, such a script could fail the installation with an error from a package
 *   that the user has never heard of.
 */

type Package = {
  readonly version?: string;
  readonly dev?: boolean;
  readonly optional?: boolean;
  readonly peer?: boolean;
  readonly integrity?: string;
  readonly engines?: unknown;
  readonly hasInstallScript?: boolean;
  readonly optionalDependencies?: Record<string, string>;
};
export type LockFile = { readonly packages: Record<string, Package> };

type Missing = { readonly name: string; readonly version: string; readonly dev: boolean };

export function missingPackages(lock: LockFile): Missing[] {
  return Object.entries(lock.packages).flatMap(([location, { dev = false, optionalDependencies = {} }]) =>
    Object.entries(optionalDependencies)
      .filter(
        ([name]) => !(`node_modules/${name}` in lock.packages || `${location}/node_modules/${name}` in lock.packages),
      )
      .map(([name, version]) => ({ name, version, dev })),
  );
}

export function packagesWithInstallScripts(lock: LockFile): string[] {
  return Object.keys(lock.packages).filter((place) => lock.packages[place]!.hasInstallScript === true);
}

/** Returns the lock file with a platform-specific entry for each missing package, and no install scripts. */
export function fixedLockFile(lock: LockFile): LockFile {
  const added = missingPackages(lock).map(({ name, version, dev }): [string, Package] => [
    `node_modules/${name}`,
    { version, ...platformIn(name), ...(dev ? { dev } : {}), optional: true },
  ]);
  const kept = Object.entries(lock.packages).map(([place, entry]): [string, Package] => {
    const { hasInstallScript: _script, ...fixed } = entry;
    return [place, fixed];
  });
  const packages = [...kept, ...added].sort(([a], [b]) => a.localeCompare(b, 'en'));
  return { ...lock, packages: Object.fromEntries(packages) };
}

const systems = ['android', 'darwin', 'freebsd', 'linux', 'openharmony', 'win32'];

/** Derives a package's platform from its name: SYSTEM-CPU or SYSTEM-CPU-ABI. */
function platformIn(name: string): { cpu: string[]; os: string[]; libc?: string[] } {
  const words = name.split(/[/-]/);
  const system = words.findIndex((word) => systems.includes(word));
  const cpu = words[system + 1];
  if (system === -1 || cpu === undefined)
    throw new Error(`cannot determine the platform of ${name}: add it to package-lock.json manually`);
  const libc = words.some((word) => word.startsWith('musl')) ? { libc: ['musl'] } : {};
  return { cpu: [cpu], os: [words[system]!], ...libc };
}
