/** Writes to a dictionary. The caller checks the staff member's permissions and the translations. */

import type { AppContext } from '#http/core/context.ts'
import { fieldChange, limitChanges } from '#util/audit.ts'
import { batches } from '#util/batches.ts'
import { getDictionary } from './language.ts'
import { isMessageContext, toEntryId, toGeneralId, toSharedId } from './node/entry-ids.ts'

/** The limits of one log entry. They keep each write short, so that checkouts don't wait behind an import. */
const batchLimits = { countMax: 500, sizeBytesMax: 300_000 }

/** A translation to store. `context` and `place` are as in an `Original`. */
export type EntryChange = {
  readonly source: string
  readonly place: string
  readonly context: string
  /** An empty translation deletes the translation. */
  readonly translation: string
  /** The change is skipped if this returns false. No other write comes between that call and the change. */
  readonly canReplace?: () => boolean
}

/**
 * Stores any number of translations in the dictionary of `locale`. Each batch is one entry of the Raft log,
 * and is recorded once in the audit log. If a batch fails, the earlier batches stay. Repeating the call is
 * safe, because an unchanged translation is not written again.
 *
 * @returns The number of translations that have changed
 * @throws The errors of `records.write`
 */
export async function writeEntries(
  shop: AppContext,
  locale: string,
  changes: Iterable<EntryChange>,
): Promise<number> {
  const { kind, table } = getDictionary(shop, locale)
  let count = 0
  const measure = ({ source, translation }: EntryChange): number => source.length + translation.length
  for (const entries of batches(changes, batchLimits, measure)) {
    const written = await shop.node.records.write((batch) => {
      const changed = entries.flatMap(({ source, place, translation, ...change }) => {
        const context = table.toStoredContext(change.context)
        const id = toEntryId(source, context)
        const sharedId = toSharedId(id)
        const hasEdit = (one: string): boolean => !isMessageContext(context) && table.getEdit(one) !== null
        // A product whose own translation is outdated does not read the shared entry.
        const hidesShared = id !== sharedId && hasEdit(id)
        const fallbackIds = hidesShared ? [] : [sharedId, toGeneralId(id)].filter((one) => one !== id)
        const fallback = fallbackIds.map((one) => batch.get(kind, one)).find(Boolean)
        const stored = batch.get(kind, id) ?? fallback
        const before = !stored || stored.isDeleted ? '' : stored.translation
        if (before !== translation && change.canReplace?.() === false) return []
        const isLinked = hidesShared || hasEdit(sharedId)
        // A product that gets the shared translation needs no entry, and so follows later changes again.
        const isShared = id !== sharedId && !fallback?.isDeleted && fallback?.translation === translation
        if (isShared) batch.delete(kind, id)
        // Skip an unchanged translation, unless its original has changed. That happens only to a built-in
        // message that was reworded. Storing the new original then confirms that the translation is still
        // right.
        if (before === translation && (stored ? stored.source === source : !isLinked)) return []
        const entry = { id, context, place, source }
        if (translation === '' && (fallback || isLinked))
          batch.put(kind, { ...entry, translation: source, isDeleted: true })
        else if (translation === '') batch.delete(kind, id)
        else if (!isShared) batch.put(kind, { ...entry, translation })
        return fieldChange(place, before || null, translation || null)
      })
      if (changed.length > 0)
        batch.audit.push({ action: 'translation.updated', subject: locale, changes: limitChanges(changed) })
      return changed.length
    })
    count += written.value
  }
  return count
}
