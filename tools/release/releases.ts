/**
 * The releases, oldest first. The stored data of each must open. The upgrade tests and the next release's notes start
 * from the last one.
 */
export type Release = {
  readonly version: string;
  /** The full commit hash. It identifies the release, because the first three releases share one version number. */
  readonly commit: string;
  /** The newest data format that the release supports. */
  readonly newestFormat: number;
  /** The format of a new cluster's first state, below which the release creates no data. Default: 1. */
  readonly initialFormat?: number;
};

export const releases: readonly Release[] = [
  { version: '0.1.0', commit: '84d928c4eb7b2a1e9770e8975c24ecc5b826ab3b', newestFormat: 3 },
  { version: '0.1.0', commit: '8e9b50e6a26b216eb79a591b647d82939bc41b0d', newestFormat: 4 },
  { version: '0.1.0', commit: '7def5b59d539e2be642fed11c2e703a1c138ffbe', newestFormat: 5 },
  { version: '0.2.0', commit: 'fb6c97ef29c00255042c3f3b6048f9028e6a033c', newestFormat: 6 },
  { version: '0.3.0', commit: '9341fdb45e8342fee5ad6f80dc81e935852dd589', newestFormat: 7 },
  { version: '0.4.0', commit: 'd2bc18f64a53a594d1d87179e7bf601f6696bea1', newestFormat: 7 },
  { version: '0.5.0', commit: '97c3d7e3b1a4d6a254f8058c4a25b4a18bfb1b2f', newestFormat: 7 },
  { version: '0.6.0', commit: '8f2dccde369fa96cccdfbe89a4e4e2663f0b422d', newestFormat: 7 },
  { version: '0.7.0', commit: '5296ea7c2aec6463640d1665421519f6a91bf225', newestFormat: 7 },
  { version: '0.8.0', commit: '4812980a93825279ceea90821f78ae6930b769b2', newestFormat: 7 },
  { version: '0.9.0', commit: '8f7dd0b4d4f3827a0c8a5e93a380284924ae750b', newestFormat: 7 },
  { version: '0.10.0', commit: '0286dd62f799d9de5edc2a7b124047927b332be5', newestFormat: 7 },
  { version: '0.11.0', commit: '2fae867d44087c5b75b172007e72b2ae5f517e80', newestFormat: 7 },
  { version: '0.12.0', commit: 'b709e2bd255236b53701d43e6694a71e81029aa7', newestFormat: 8, initialFormat: 4 },
  { version: '0.13.0', commit: 'c25c367a7e324ffcdad6145fd3b467f87ad48ff1', newestFormat: 8, initialFormat: 4 },
];

export const lastRelease: Release = releases.at(-1)!;

/** A unique name that is also a valid image tag, such as `0.1.0-84d928c`. */
export function releaseName({ version, commit }: Release): string {
  return `${version}-${commit.slice(0, 7)}`;
}
