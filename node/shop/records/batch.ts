import type { Audited } from '#util/audit.ts'
import { toComparableEmail } from '#util/email.ts'
import { assert, SoukError, staleRevisionMessage, conflict } from '#util/errors.ts'
import { invalidField, requireValid, toFieldErrors } from '#util/field-errors.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { withValues } from '#util/message.ts'
import { renamesMax, type Change, type Condition, type RecordsWrite } from './commands.ts'
import { getId, type Codec, type RecordKind } from './kind.ts'
import { productIdsKind, toProductId } from './product-ids.ts'
import type { RecordsTable } from './records-table.ts'
import type { Replica } from './replica.ts'
import { isStoredSince } from './revisions.ts'
import { requireFits } from './stored-size.ts'

/**
 * A callback for when a record's id changes from `from` to `to`, or the record is deleted (`to` is null). It
 * may add changes to the batch, to update references to the record.
 */
export type Follower = (batch: Batch, from: string, to: string | null) => void

/** Options for `Batch.put`. */
export type PutOptions = {
  /** The record's current id, if the put may rename the record. */
  readonly previousId?: string | undefined
  /**
   * The revision that the record must have, or null for any. The check is skipped if the record already has
   * the new value, so a retry succeeds.
   */
  readonly revision?: number | null | undefined
  /**
   * Adds a record, and refuses an id that is in use. The value is `RecordService.nextRevision` at the time at
   * which the form was shown. An equal record that was stored since then is accepted, so a retry succeeds.
   */
  readonly newSince?: number | undefined
  /**
   * Moves the record to this position in its list, counted from 1. By default, an existing record keeps its
   * position, and a new record goes last.
   */
  readonly position?: number | undefined
}

/** What a batch needs. */
export type BatchContext = {
  readonly table: RecordsTable
  readonly supports: (feature: { readonly level: number }) => boolean
  readonly getReplica: <Value>(codec: Codec<Value>) => Replica<Value>
  readonly followers: ReadonlyMap<string, readonly Follower[]>
}

/** A change that is not committed yet. `before` or `after` is undefined for a record that does not exist. */
type Pending<Value = unknown> = Pick<Change, 'id' | 'previousId' | 'position'> & {
  readonly codec: Codec<Value>
  readonly before: Value | undefined
  readonly after: Value | undefined
}

function stale(revision: number): SoukError {
  return new SoukError('precondition-failed', staleRevisionMessage, { revision })
}

function validate<Value>({ schema }: Codec<Value>, value: Value): Value {
  const { data, error } = schema.safeParse(value)
  requireValid(toFieldErrors(error))
  return data as Value
}

/**
 * Collects changes to records that are committed together as one log entry, and the revisions on which they
 * depend. Its methods only stage changes; `RecordService.write` commits them.
 *
 * They throw `invalid-request` for a value that its schema rejects, and `precondition-failed` for an outdated
 * revision.
 */
export class Batch {
  /** Entries for the audit log besides those that each record's kind describes, such as a summary. */
  readonly audit: Audited[] = []
  readonly #context: BatchContext
  readonly #conditions = new Map<string, Condition>()
  readonly #pending = new Map<string, Pending>()
  #newestRead = 0

  constructor(context: BatchContext) {
    this.#context = context
  }

  /**
   * Returns a record's value including the changes staged in this batch, or undefined if it does not exist.
   */
  get<Value>(codec: Codec<Value>, id: string): Value | undefined {
    const pending = this.#pending.get(`${codec.kind}/${id}`) as Pending<Value> | undefined
    return pending === undefined ? this.#context.getReplica(codec).read(id).value : pending.after
  }

  /** Creates or replaces a record. Returns it as it will be stored. */
  put<Value>(kind: RecordKind<Value>, given: NoInfer<Value>, options: PutOptions = {}): Value {
    const value = validate(kind, given)
    const id = getId(kind, value)
    const { previousId = id, revision = null, newSince, position } = options
    const replica = this.#context.getReplica(kind)
    const current = replica.read(id)
    const previous = replica.read(previousId)
    const isRenamed = previousId !== id && previous.revision > 0
    const isInEffect = !isRenamed && JSON.stringify(current.value) === JSON.stringify(value)
    const isTaken =
      newSince === undefined
        ? !isInEffect && previousId !== id
        : !isInEffect || !isStoredSince(current.revision, newSince)
    if (current.revision > 0 && isTaken)
      throw invalidField(kind.idField, withValues('“{id}” is already in use', { id }))
    const { toIdKey } = kind
    if (toIdKey && current.revision === 0)
      for (const other of this.#context.table.list(kind.kind))
        if (other.id !== previousId && toIdKey(other.id) === toIdKey(id))
          throw invalidField(kind.idField, withValues('“{id}” is already in use', { id: other.id }))
    if (!isInEffect && revision !== null && revision !== previous.revision) throw stale(previous.revision)
    const renamed = isRenamed && { previousId, before: previous.value }
    this.#add({ codec: kind, id, before: current.value, after: value, position, ...renamed })
    if (isRenamed) this.#notify(kind, previousId, id)
    return value
  }

  /** Stores a value that does not hold its id, such as a setting. `revision` is as in `PutOptions`. */
  set<Value>(codec: Codec<Value>, id: string, given: Value, revision: number | null = null): void {
    const after = validate(codec, given)
    const current = this.#context.getReplica(codec).read(id)
    if (
      revision !== null &&
      revision !== current.revision &&
      JSON.stringify(current.value) !== JSON.stringify(after)
    )
      throw stale(current.revision)
    this.#add({ codec, id, before: current.value, after })
  }

  /**
   * Deletes a record, and returns whether it existed. If `revision` is not null, the record must have that
   * revision.
   */
  delete<Value>(kind: RecordKind<Value>, id: string, revision: number | null = null): boolean {
    const current = this.#context.getReplica(kind).read(id)
    if (current.revision === 0) return false
    if (revision !== null && revision !== current.revision) throw stale(current.revision)
    this.#add({ codec: kind, id, before: current.value, after: undefined })
    this.#notify(kind, id, null)
    return true
  }

  /**
   * Replaces all records of a kind with `values`, in this order. Only the records that differ are written.
   *
   * `revision` is the expected revision of the whole kind, or null for any. `previousIds` maps the new id of
   * each renamed record to its old id.
   */
  replaceAll<Value>(
    kind: RecordKind<Value>,
    values: readonly NoInfer<Value>[],
    revision: number | null,
    previousIds: ReadonlyMap<string, string> = new Map(),
  ): void {
    const current = this.#context.getReplica(kind).revision()
    const wanted = values.map((value) => previousIds.get(getId(kind, value)) ?? getId(kind, value))
    const stored = new Set(this.#context.table.list(kind.kind).map(({ id }) => id))
    for (const id of stored.difference(new Set(wanted))) this.delete(kind, id)
    // `unplaced` has the stored records that are not deleted and that the loop below has not reached yet, in
    // their old order. If the loop's next record is the first of these, it is already in the right place. It
    // then gets no explicit position, so it is not rewritten just to move it.
    const unplaced = new Set(
      [...stored].filter((id) => this.#pending.get(`${kind.kind}/${id}`) === undefined),
    )
    for (const [index, previousId] of wanted.entries()) {
      const [next = previousId] = unplaced
      unplaced.delete(previousId)
      this.put(kind, values[index]!, { previousId, position: next === previousId ? undefined : index + 1 })
    }
    const isChanged = this.#pending.values().some(({ codec }) => codec === kind)
    if (isChanged && revision !== null && revision !== current) throw stale(current)
  }

  /** The newest revision that was read while the batch was built, or 0. */
  get newestRead(): number {
    return this.#newestRead
  }

  /**
   * Adds a precondition: the batch commits only if this revision is still current. Every read of a record
   * calls this while the batch is being built.
   */
  require(condition: Condition, readRevision = 0): void {
    this.#newestRead = Math.max(this.#newestRead, readRevision)
    const { kind, id, naming } = condition
    const key = id === undefined ? kind : `${kind}/${id}`
    this.#conditions.set(naming === undefined ? key : `${kind} ${naming.product}`, condition)
  }

  /**
   * Returns the body of the batch's command.
   * @throws `too-large`, or `conflict` if the cluster lacks the feature level of a value
   */
  toCommand(): RecordsWrite {
    const pending = [...this.#pending.values()]
    const changes = pending.map((one) => this.#encode(one))
    const renames = pending.flatMap(({ codec: { urlPrefix: prefix }, previousId: from, id: to }) =>
      prefix === undefined || from === undefined ? [] : [{ prefix, from, to }],
    )
    if (renames.length > renamesMax)
      throw new SoukError(
        'too-large',
        withValues('one request can change at most {count} URLs', { count: renamesMax }),
      )
    // Omit the conditions on single records if the batch also has a condition on their whole kind, which
    // implies them.
    const isNeeded = ({ kind, id, naming }: Condition): boolean =>
      (id ?? naming) === undefined || !this.#conditions.has(kind)
    return {
      conditions: [...this.#conditions.values()].filter(isNeeded),
      changes,
      renames,
      audit: [
        ...pending.flatMap(({ codec, before, after, position }) => codec.describe(before, after, position)),
        ...this.audit,
      ],
      isHousekeeping: pending.every(({ codec }) => codec.isHousekeeping),
    }
  }

  #add<Value>(change: Pending<Value>): void {
    const { codec, id, before, after, previousId, position } = change
    const key = `${codec.kind}/${id}`
    assert(this.#pending.get(key)?.previousId === undefined, 'a batch changes a renamed record only once')
    if (
      after !== undefined &&
      position === undefined &&
      previousId === undefined &&
      JSON.stringify(before) === JSON.stringify(after)
    )
      this.#pending.delete(key)
    else this.#pending.set(key, change)
  }

  #notify({ kind }: { readonly kind: string }, from: string, to: string | null): void {
    for (const follow of this.#context.followers.get(kind) ?? []) follow(this, from, to)
  }

  #encode({ codec, id, previousId, position, before, after }: Pending): Change {
    const { kind, countMax, plural = kind, detailFields = [], mapProducts } = codec
    if (after === undefined) return { kind, id, json: null }
    const { table, getReplica, supports } = this.#context
    const level = codec.findLevel?.(after) ?? codec.level
    if (level !== undefined && !supports({ level }))
      throw conflict('this can be saved only after the upgrade is finalized')
    getReplica(codec).warnOfUnknownField(previousId ?? id)
    const products = new Set<string>()
    const toId = (handle: string): string => {
      const product = toProductId(table, handle)
      products.add(product)
      return product
    }
    const stored = mapProducts === undefined ? after : mapProducts(after, toId)
    if (products.size > 0)
      this.require({ kind: productIdsKind, revision: table.kindRevision(productIdsKind) })
    const whole = JSON.stringify(stored)
    // Check the size limit only if the value is new or grows. A value that shrinks is always accepted, so
    // that deleting a record can always remove the references to it from other records.
    if (before === undefined || JSON.stringify(after).length > JSON.stringify(before).length)
      requireFits({ name: countMax === undefined ? id : `${plural}/${id}`, isLarge: codec.isLarge }, whole)
    const pick = (isDetail: boolean): string => {
      const fields = Object.entries(stored as object)
      return JSON.stringify(
        Object.fromEntries(fields.filter(([name]) => detailFields.includes(name) === isDetail)),
      )
    }
    return {
      kind,
      id,
      ...omitUndefined({ previousId }),
      ...(detailFields.length === 0 ? { json: whole } : { json: pick(false), details: pick(true) }),
      ...(products.size > 0 && { products: [...products] }),
      ...omitUndefined({ position }),
      ...(codec.getOwner && { owner: toComparableEmail(codec.getOwner(after)) }),
      ...(countMax !== undefined && { limit: { countMax, plural } }),
    }
  }
}
