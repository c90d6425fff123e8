import { z } from 'zod'
import type { Setting } from '#node/shop/settings/setting.ts'
import { text } from '#util/id-schemas.ts'

/** Maximum number of synonym groups. */
export const synonymGroupsMax = 500
/** Maximum synonyms in one group. Limited because each synonym slows a search down. */
export const synonymsPerGroupMax = 10
/** Maximum length of a synonym, in characters. */
export const synonymLengthMax = 60

/** Groups of equivalent words or phrases, such as "sofa" and "couch". */
export type Synonyms = readonly (readonly string[])[]

/** The merchant's search synonyms. */
export const synonyms: Setting<string[][]> = {
  name: 'synonyms',
  schema: z
    .array(z.array(text().trim().min(1).max(synonymLengthMax)).min(2).max(synonymsPerGroupMax))
    .max(synonymGroupsMax),
  initial: [],
}
