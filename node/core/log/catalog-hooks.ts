import type { CatalogVersion } from '#util/ids.ts'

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
}

/** Connects the core to the catalog module. Without that module, the catalog stays empty at version 0. */
export class CatalogHooks {
  hooks: Hooks = { waitForVersion: async () => true }

  attach(hooks: Hooks): void {
    this.hooks = hooks
  }
}
