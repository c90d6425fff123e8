import type { CatalogVersion } from '../util/ids.ts'

/**
 * What the core needs from the module that replicates the catalog, the versioned rows that the primary
 * broadcasts.
 */
type Hooks = {
  /**
   * Resolves with whether this node reaches `version` in time.
   * @throws SoukError if the version is too far ahead.
   */
  waitForVersion(version: CatalogVersion): Promise<boolean>
  /** Returns why this node's catalog is known to be wrong, or null. */
  problem(): string | null
  /** Reports that the scrubber found corrupt catalog rows. */
  reportCorruption(reason: string): void
}

/** Connects the core to the catalog module. Without that module, the catalog stays empty at version 0. */
export class CatalogHooks {
  hooks: Hooks = { waitForVersion: async () => true, problem: () => null, reportCorruption: () => undefined }

  attach(hooks: Hooks): void {
    this.hooks = hooks
  }
}
