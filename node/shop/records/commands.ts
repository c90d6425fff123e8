import { z } from 'zod'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { auditedSchema } from '#util/audit.ts'
import { text } from '#util/id-schemas.ts'
import { withValues, nested } from '#util/message.ts'
import { changesMax } from './messages.ts'
import { describeNaming } from './product-ids.ts'
import type { RecordRows, RecordsTable } from './records-table.ts'
import { largeSettingSizeBytesMax } from './stored-size.ts'

/** The kind of the rows that hold settings. */
export const settingsKind = 'settings'
/**
 * The most records with a public URL that one command may rename. Each rename creates a redirect, and the
 * redirects of one log entry must fit into one page when they are replicated.
 */
export const renamesMax = 100

const namePattern = /^[a-z][a-z-]{0,39}$/
/** The valid names of a kind. An extension's kinds have the form `EXTENSION:LIST`. */
const kindPattern = /^(?=.{1,40}$)[a-z][a-z0-9-]*(:[a-z][a-z0-9-]*)?$/
const idSchema = text().min(1).max(255)
const jsonSchema = text().max(largeSettingSizeBytesMax)

const conditionSchema = z.object({
  kind: text().max(40),
  /** The record that must have `revision`. Without an id, the condition applies to the whole kind. */
  id: text().optional(),
  /**
   * Narrows the condition to the records of the kind that refer to `product`. Their number must be `count`,
   * and their newest revision must be `revision`. See `describeNaming`.
   */
  naming: z.object({ product: text(), count: z.int().min(0) }).optional(),
  /** 0 for a record that must not exist. */
  revision: z.int().min(0),
})
/** A revision that the proposer has read, and that must still be current. */
export type Condition = z.infer<typeof conditionSchema>

const changeSchema = z
  .object({
    kind: text().regex(kindPattern),
    id: idSchema,
    /** The record's old id, if this change renames it. */
    previousId: idSchema.optional(),
    /** Null deletes the record. */
    json: jsonSchema.nullable(),
    details: jsonSchema.optional(),
    products: z.array(text()).optional(),
    /**
     * For a personal record: the email address of the person that it belongs to, normalized by
     * `toComparableEmail`.
     */
    owner: text().min(1).max(1_000).optional(),
    /** The record's new place, from 1, after the earlier changes of the command. */
    position: z.int().min(1).optional(),
    /** The maximum number of records of the kind, and the plural noun for the error message. */
    limit: z.object({ countMax: z.int().min(1), plural: text().max(60) }).optional(),
  })
  // Reject setting names that contain a dot, and renames of settings. The state machine relies on the
  // contents of settings with a dot in their name, so each of them can be changed only by its own, validating
  // command.
  .refine(
    ({ kind, id, previousId = id }) => kind !== settingsKind || (namePattern.test(id) && previousId === id),
    'not the name of a setting',
  )
/** A put or a deletion of one record. */
export type Change = z.infer<typeof changeSchema>

const bodySchema = z.object({
  conditions: z.array(conditionSchema).max(2 * changesMax),
  changes: z.array(changeSchema).max(changesMax),
  /**
   * The records with a public URL whose id has changed. The `redirects` module creates a redirect for each.
   */
  renames: z.array(z.object({ prefix: text().max(100), from: idSchema, to: idSchema })).max(renamesMax),
  audit: z.array(auditedSchema).max(changesMax),
  isHousekeeping: z.boolean(),
})
/** The body of `records.write`. */
export type RecordsWrite = z.infer<typeof bodySchema>

function isMet(records: RecordsTable, { kind, id, naming, revision }: Condition): boolean {
  if (naming !== undefined) {
    const now = describeNaming(records.listNaming(kind, naming.product))
    return now.revision === revision && now.count === naming.count
  }
  return (
    revision === (id === undefined ? records.kindRevision(kind) : (records.getHead(kind, id)?.revision ?? 0))
  )
}

/**
 * Returns why the changes of one kind can't be applied (duplicate ids, or too many records), or null. The
 * limit on the number of records is checked only if the changes increase that number.
 */
function checkKind(records: RecordsTable, kind: string, changes: Change[]): ApplyOutcome<never> | null {
  const has = (id: string): boolean => records.getHead(kind, id) !== null
  const ids = changes.flatMap(({ id, previousId }) => (previousId === undefined ? [id] : [id, previousId]))
  if (new Set(ids).size < ids.length || changes.some(({ id, previousId }) => previousId && has(id)))
    return failed('invalid-request', 'two records would have the same id')
  const added = changes.filter(({ id, previousId = id, json }) => json !== null && !has(previousId))
  const growth = added.length - changes.filter(({ id, json }) => json === null && has(id)).length
  const limit = added[0]?.limit
  if (limit === undefined || growth <= 0 || records.count(kind) + growth <= limit.countMax) return null
  const values = { count: limit.countMax, records: nested(limit.plural) }
  return failed('conflict', withValues('a shop can have at most {count} {records}', values))
}

/**
 * Applies all changes if all conditions hold, and otherwise none. The JSON is opaque, so voters on releases
 * with different schemas reach the same result. The result is the log index of the entry.
 */
export const writeRecords = command('records.write', {
  level: 1,
  body: bodySchema,
  result: z.int(),
  isHousekeeping: ({ isHousekeeping }) => isHousekeeping,
  apply({ records }: RecordRows, { conditions, changes }, position) {
    const { index } = position
    if (!conditions.every((one) => isMet(records, one))) return staleRevision(records.newestIndex())
    for (const [kind, ofKind] of Map.groupBy(changes, (change) => change.kind)) {
      const refusal = checkKind(records, kind, ofKind)
      if (refusal !== null) return refusal
    }
    for (const { json, owner, ...change } of changes)
      if (json === null) records.delete(change.kind, change.id, index)
      else {
        const place = records.set({ ...change, json }, index)
        if (owner !== undefined) records.personal.assign(place, owner, position)
      }
    return succeeded(index)
  },
  audit: (_rows, body) => () => body.audit,
})
