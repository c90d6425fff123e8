/** Tells the search of a language which products a change of the dictionary affects. */

import type { AppContext } from '#http/core/context.ts'
import type { Dictionary } from './dictionary.ts'
import { readProductTexts, readRows } from './indexes.ts'
import { editsKind } from './node/entries.ts'

/**
 * Returns 32 bits of the hash with which an entry id begins. All contexts of an original have the same key.
 * If two originals have the same key, a product is merely indexed once too often.
 */
function toKey(id: string): number {
  let key = 0
  for (let at = 0; at < 8; at += 1) key = (Math.imul(key, 131) + id.charCodeAt(at)) | 0
  return key
}

/**
 * Follows the changed rows of a dictionary. A deletion empties a slot without naming the entry, and a new
 * entry can take that slot at once. So this remembers the key of the entry in each slot.
 *
 * The methods implement `TranslationChanges` of the search.
 */
export function followChanges(shop: AppContext, dictionary: Dictionary) {
  const { table, kind } = dictionary
  let { generation } = table
  let seenRevision = 0
  let keysBySlot: number[] = []
  /** The keys that have changed since the last `takeOutdated`, or null if any key may have. */
  let changedKeys: Set<number> | null = null

  const hasChanged = (): boolean => {
    if (table.generation !== generation) {
      generation = table.generation
      seenRevision = 0
      keysBySlot = []
      changedKeys = null
    }
    const revision = dictionary.revision()
    if (revision !== seenRevision) {
      for (const { slot, id } of table.listSlots(kind.kind, seenRevision)) {
        const key = id === null ? 0 : toKey(id)
        changedKeys?.add(keysBySlot[slot] ?? key).add(key)
        keysBySlot[slot] = key
      }
      // Deleted edits can be ignored. An edit that shows a translation is never deleted, and an edit that
      // hides the shared translation is deleted only together with its product's text.
      for (const { id } of table.listSlots(editsKind, seenRevision)) if (id) changedKeys?.add(toKey(id))
      seenRevision = revision
    }
    return changedKeys?.size !== 0
  }
  hasChanged()
  changedKeys = new Set()

  return {
    hasChanged,

    async takeOutdated(): Promise<string[]> {
      const changed = changedKeys
      changedKeys = new Set()
      try {
        for (const [id, { value }] of changed ? await readRows(shop, editsKind) : [])
          if ((JSON.parse(String(value)) as string[]).some((earlier) => changed!.has(toKey(earlier))))
            changed!.add(toKey(id))
        return (await readProductTexts(shop)).listHandles((id) => changed?.has(toKey(id)) ?? true)
      } catch (error) {
        changedKeys = null
        throw error
      }
    },

    save: () => Float64Array.from([seenRevision, ...keysBySlot], (key) => key || 0),

    restore(saved: Float64Array): void {
      // The other cache file of the language may be older, and then decides what has to be indexed again.
      if (saved[0]! >= seenRevision) return
      seenRevision = saved[0]!
      keysBySlot = [...saved.subarray(1)]
    },
  }
}
