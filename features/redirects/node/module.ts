import { defineModule } from '#node/core/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { settingsModule } from '#node/shop/settings/module.ts'
import { createBrokenLinkService, brokenLinksRpc } from './broken-links.ts'
import { deleteRedirect, importRedirects, putRedirect } from './commands.ts'
import { RedirectTable } from './redirects-table.ts'
import { redirectChanges, createRedirectService } from './redirects.ts'
import { observeRenames } from './renames.ts'

/** Redirects from old URLs, and the URLs that were not found. */
export const redirectsModule = defineModule({
  name: 'redirects',
  needs: [settingsModule, catalogModule],
  tables: { redirects: 'every-node' },
  meta: { redirect_count: { scope: 'voters' } },
  migrations: {
    shop: [
      `-- A deleted redirect keeps its row, without a target, so that non-voters learn of the deletion.
      CREATE TABLE redirects
        (id TEXT PRIMARY KEY, path TEXT NOT NULL, target TEXT, revision INTEGER NOT NULL) WITHOUT ROWID;
      CREATE INDEX redirects_by_path ON redirects (path) WHERE target IS NOT NULL;
      CREATE INDEX redirects_by_revision ON redirects (revision, id);`,
    ],
  },
  rows: (database) => ({ redirects: new RedirectTable(database) }),
  changes: [redirectChanges],
  rpcs: [brokenLinksRpc],
  commands: [putRedirect, deleteRedirect, importRedirects],
  observe: observeRenames,
  create: (core) => ({ redirects: createRedirectService(core), brokenLinks: createBrokenLinkService(core) }),
})
