/** A member's certificate, key and CAs, which follow their files unless a change would lock the member out. */
import type { SecureContextOptions } from 'node:tls';
import type { Log } from '../../../platform/runtime/log.ts';
import { FileCheck } from './file-check.ts';
import {
  type LoadedFiles,
  readMaterial,
  readSignature,
  readSignatureSync,
  reloadMaterial,
  type TlsPaths,
  withCasOf,
} from './pem-files.ts';

/** How long a connection waits for the files before it uses the loaded ones. */
const MAX_WAIT_MS = 1000;

export type RenewalRules = {
  /** Why the member must keep the certificate in use, or null. Both candidates have the current CAs. */
  readonly findProblem: (candidates: { inUse: LoadedFiles; renewed: LoadedFiles }) => string | null;
  readonly onReloaded: () => void;
};

export class OwnCertificate {
  readonly #paths: TlsPaths;
  readonly #options: SecureContextOptions;
  readonly #log: Log;
  readonly #rules: RenewalRules;
  readonly #check = new FileCheck(() => this.#reload(), MAX_WAIT_MS);
  #signature: string;
  #inUse: LoadedFiles;
  /** The files that `#signature` describes. */
  #onDisk: LoadedFiles;
  /** The last failed reload, which is logged once and not for each connection. */
  #failure: { readonly signature: string; readonly reason: string } | null = null;

  /** @throws TlsFileError */
  constructor(paths: TlsPaths, options: SecureContextOptions, log: Log, rules: RenewalRules) {
    this.#paths = paths;
    this.#options = options;
    this.#log = log;
    this.#rules = rules;
    this.#signature = readSignatureSync(paths);
    this.#onDisk = readMaterial(paths, options);
    this.#inUse = this.#onDisk;
  }

  get inUse(): LoadedFiles {
    return this.#inUse;
  }

  /** Why the files on disk are not in use, or null if they are. */
  get problem(): string | null {
    return this.#failure?.reason ?? null;
  }

  /** Reloads the files for a connection that waits. Keeps the loaded ones if they are slow or unusable. */
  async refresh(): Promise<void> {
    if ((await this.#check.run()) === 'TimedOut')
      this.#noteFailure(`reading the TLS files takes more than ${MAX_WAIT_MS} ms`);
  }

  /** Like `refresh`, but no connection waits, so a slow read is no failure. */
  async poll(): Promise<void> {
    await this.#check.run();
  }

  async #reload(): Promise<void> {
    let signature = '';
    try {
      signature = await readSignature(this.#paths);
      if (signature !== this.#signature) {
        const onDisk = await reloadMaterial(this.#paths, this.#options);
        // The CAs apply whatever becomes of the certificate, so that a removed CA is never trusted.
        this.#inUse = withCasOf(onDisk, this.#inUse, this.#options);
        this.#onDisk = onDisk;
        // Only now, because a failure can end without a change to the files, for example after a chmod.
        this.#signature = signature;
      }
      if (this.#inUse === this.#onDisk) this.#failure = null;
      else this.#renew();
    } catch (error) {
      // During a renewal, the certificate and key may briefly not match. Keep using the old pair until they do.
      this.#noteFailure((error as Error).message, signature);
    }
  }

  /** Repeated while the files are refused, because the new certificate can become valid, and the old one can expire. */
  #renew(): void {
    const { certPath } = this.#paths;
    const problem = this.#rules.findProblem({ inUse: this.#inUse, renewed: this.#onDisk });
    if (problem !== null) {
      const advice = 'The previous certificate stays in use. Replace the file, or restart the member to use it anyway';
      this.#noteFailure(`cannot use ${certPath}: ${problem}. ${advice}`, this.#signature);
      return;
    }
    this.#inUse = this.#onDisk;
    this.#failure = null;
    this.#log('info', 'tls_files_reloaded', { cert: certPath });
    this.#rules.onReloaded();
  }

  #noteFailure(reason: string, signature = ''): void {
    if (this.#failure?.signature === signature && this.#failure.reason === reason) return;
    this.#failure = { signature, reason };
    this.#log('warn', 'tls_files_not_reloaded', { cert: this.#paths.certPath, reason });
  }
}
