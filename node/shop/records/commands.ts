import { z } from 'zod'
import type { ApplyOutcome } from '#node/core/log/outcome.ts'
import { command, failed, staleRevision, succeeded } from '#node/core/module.ts'
import { auditedSchema } from '#util/audit.ts'
import { text } from '#util/id-schemas.ts'
import { withValues, nested } from '#util/message.ts'
import { largeSettingSizeBytesMax } from '#util/stored-size.ts'
import { changesMax } from './messages.ts'
import { describeNaming } from './product-ids.ts'
import type { RecordRows, RecordsTable } from './records-table.ts'

/** The kind of the rows that hold settings. */
export const settingsKind = 'settings'
/** The most changed ids of one command that leave redirects. They must fit one page of that change stream. */
export const renamesMax = 100

const namePattern = /^[a-z][a-z-]{0,39}$/
/** The kind of an extension is its name, a colon, and the name of its list. */
const kindPattern = /^(?=.{1,40}$)[a-z][a-z0-9-]*(:[a-z][a-z0-9-]*)?$/
const idSchema = text().min(1).max(255)
const jsonSchema = text().max(largeSettingSizeBytesMax)

const conditionSchema = z.object({
  kind: text().max(40),
  /** Without it, `revision` is that of the kind. */
  id: text().optional(),
  /** Narrows a kind to the records that name this product id. See `describeNaming`. */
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
    /** The record's id until now, if that was another. */
    previousId: idSchema.optional(),
    /** Null deletes the record. */
    json: jsonSchema.nullable(),
    details: jsonSchema.optional(),
    products: z.array(text()).optional(),
    /** The address of the person whose record it is, from `toComparableEmail`. */
    owner: text().min(1).max(1_000).optional(),
    /** The record's new place, from 1, after the earlier changes of the command. */
    position: z.int().min(1).optional(),
    /** The most records of the kind, and what the error calls them. */
    limit: z.object({ countMax: z.int().min(1), plural: text().max(60) }).optional(),
  })
  // The state machine trusts the settings that have a dot in their names. Each has a command of its own.
  .refine(
    ({ kind, id, previousId = id }) => kind !== settingsKind || (namePattern.test(id) && previousId === id),
    'not the name of a setting',
  )
/** A put or a deletion of one record. */
export type Change = z.infer<typeof changeSchema>

const bodySchema = z.object({
  conditions: z.array(conditionSchema).max(2 * changesMax),
  changes: z.array(changeSchema).max(changesMax),
  /** The pages that have moved, for the module `redirects`. */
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
 * Returns why the changes of one kind can't be applied, or null. Changes that add no record meet any limit.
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
