/** The stored entries of a dictionary, and the edits that link a text to its earlier wordings. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'

/** The kind of the records that link an edited text to its earlier wordings. */
export const editsKind = 'text-edits'

/** What a dictionary stores for a text. An entry with `isDeleted` only hides the other entries. */
export type Entry = { readonly source: string; readonly translation: string; readonly isDeleted?: true }

/**
 * Records that the merchant has edited a translated text. Its id is the entry id of the new wording. One edit
 * serves all languages, so an edit costs one small row however long the translations are.
 */
export const editSchema = z.object({
  id: text(),
  /**
   * The entry ids of the earlier wordings that have a translation, newest first. All wordings of one of Souk's
   * own messages have the same entry id, so the edit of a message has the hashes of those wordings instead.
   */
  earlier: z.array(text()),
  /**
   * The `earlier` wordings from which the new wording differs only in its formatting, so that shoppers still
   * read their translations. The translations of the others are only offered to translators. A stored edit
   * may also list wordings that merely look like typing errors, so a reader must compare them again.
   */
  corrected: z.array(text()),
  /** The handle of the edited product, if the text is a product's. */
  product: text().optional(),
  /** The name of who has made the edit. It is absent for Souk's own jobs, and below feature level 4. */
  by: text().optional(),
  clusterTimeMs: z.number(),
})

/** A stored edit. Only commands write edits. */
export type Edit = Readonly<z.output<typeof editSchema>>

/** Selects edits by the log entries that wrote them. With `by`, it leaves out the edits of other people. */
export type EditRange = readonly [first: number, last: number, by: string | null]

/** The entry that a dictionary has for a text or for an earlier wording of it. */
export type Match = Entry & {
  /** Whether the entry was made for an earlier wording. */
  readonly isOutdated: boolean
  /** Whether shoppers read the entry's translation. */
  readonly isShown: boolean
  /** Set if one product's text has no entry of its own, and has the entry that all products share. */
  readonly isInherited?: true
}

/** A row that has changed. The id is null if the row's record was deleted. */
export type ChangedRow = {
  readonly slot: number
  readonly id: string | null
  readonly revision: number
  /** For an entry: 1 if it has `isDeleted`. For an edit: `earlier` as JSON. */
  readonly value: number | string | null
}
