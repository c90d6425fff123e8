import { z } from 'zod'
import { tableChanges } from '#node/core/cluster/changes.ts'
import { text } from '#util/id-schemas.ts'

/**
 * The most records that one log entry changes: enough to delete 1,000 content pages and create 1,000 new
 * ones.
 */
export const changesMax = 2_000

const rowSchema = z.object({
  kind: text(),
  slot: z.int().min(0),
  /** Null in a tombstone (the row of a deleted record), which has no content. */
  id: text().nullable(),
  revision: z.int().min(0),
  position: text(),
  json: text(),
  /** The JSON of the `detailFields`, or empty. */
  details: text(),
  /** The ids of the products that the record refers to. */
  products: z.array(text()),
})
/** A row of the table `records`, with its references. */
export type RecordRow = z.infer<typeof rowSchema>

/** Replicates records and settings to non-voters. Status output calls both of them "settings". */
export const recordChanges = tableChanges({
  kind: 'settings',
  label: 'settings and API keys',
  field: 'settingsIndex',
  rpc: 'record-changes',
  row: rowSchema,
  pageSize: changesMax,
})

/**
 * The most personal records (stored items that belong to one person) in a page of results. An erasure deletes
 * one page per command.
 */
export const personalPageLength = 100
