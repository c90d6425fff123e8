import type { Migration } from './open.ts'

/**
 * A migration that overwrites all free pages with zeros, by filling them and freeing them again. Before release 0.6, a freed page
 * kept the bytes of its rows.
 */
export const zeroFreePages: Migration = {
  additive: `
  CREATE TABLE filler AS
    WITH RECURSIVE free (pages) AS (
      SELECT freelist_count FROM pragma_freelist_count UNION ALL SELECT pages - 256 FROM free WHERE pages > 256
    )
    SELECT zeroblob(min(pages, 256) * page_size) AS zeros FROM free, pragma_page_size;
  -- DROP alone would keep a copy of every page in memory, in its statement journal.
  DELETE FROM filler;
  DROP TABLE filler;
  `,
}
