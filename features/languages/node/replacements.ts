/** Finds out which new text of a product, a record or a setting has replaced which old text. */

import { isValueContext } from './entry-ids.ts'
import type { Original } from './texts.ts'

/**
 * The places of the names and values that a merchant rewords. A new tag, or a new value of an option, usually
 * names another thing.
 */
const rewordedPlaces = /^(categories|attributes|vendors|taxes)\//

function toKey({ context, source }: Original): string {
  return `${context}\0${source}`
}

/**
 * The most added and removed texts of one product or record that a command looks at. Linking that many
 * takes about 100 ms. The others are listed as untranslated.
 */
const comparedMax = 1_000

/** Returns the texts of the groups that `others` lacks. */
function subtract(groups: Map<string, Original[]>, others: Map<string, Original[]>): Original[] {
  const lacking = groups.entries().flatMap(([key, texts]) => (others.has(key) ? [] : texts))
  return lacking.take(comparedMax).toArray()
}

/**
 * Compares the texts before and after a change:
 * - `added` texts have a new wording, and `gone` texts have a wording that no text has any more.
 * - `removed` texts have left their place, other than by moving to another place. A title that was edited is
 *   among them, even if the text of a photo still has the same wording.
 */
export function compareTexts(before: readonly Original[], after: readonly Original[]) {
  const [old, kept] = [Map.groupBy(before, toKey), Map.groupBy(after, toKey)]
  const removed = old.entries().flatMap(([key, texts]) => {
    const places = (kept.get(key) ?? []).map((original) => original.place)
    if (places.length >= texts.length) return []
    const held = new Set(places)
    return texts.filter(({ place }) => !held.has(place))
  })
  return {
    added: subtract(kept, old),
    gone: subtract(old, kept),
    removed: removed.take(comparedMax).toArray(),
  }
}

/** The rules that pair two texts, in order. A rule pairs texts that have the same key, other than false. */
const rules: readonly ((text: Original) => string | false)[] = [
  // Renaming an option or an attribute changes the context of its values.
  ({ context, source }) => isValueContext(context) && source,
  ({ context, place, position }) => `${context}\0${position ?? place}`,
  // A name that was reworded may also have moved in its list.
  ({ context, place }) => (context === 'option' || rewordedPlaces.test(place)) && context,
]

/**
 * Returns the removed text that each added text replaces, if any. It never looks for similar wordings, and
 * takes linear time.
 */
export function findReplaced(
  added: readonly Original[],
  removed: readonly Original[],
): Map<Original, Original> {
  const replaced = new Map<Original, Original>()
  for (const toRuleKey of rules) {
    const taken = new Set(replaced.values())
    const candidates = Map.groupBy(removed.filter((text) => !taken.has(text)).toReversed(), toRuleKey)
    candidates.delete(false)
    for (const text of added) {
      const old = replaced.has(text) ? undefined : candidates.get(toRuleKey(text))?.pop()
      if (old !== undefined) replaced.set(text, old)
    }
  }
  return replaced
}
