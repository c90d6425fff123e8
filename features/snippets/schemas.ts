import { z } from 'zod'
import { defineRecords } from '#node/shop/records/kind.ts'
import { text } from '#util/id-schemas.ts'

/** Where a snippet appears. */
const placements = ['head', 'product', 'footer', 'confirmation'] as const
/** Where a snippet appears. */
export type Placement = (typeof placements)[number]
/** What a snippet is for. All but `necessary` wait for the visitor's consent. */
export const purposes = ['analytics', 'marketing', 'necessary'] as const

/** The length limit of a snippet's name, in characters. */
export const nameLengthMax = 60
/** The length limit of a snippet's HTML, in characters. */
export const htmlLengthMax = 20_000
/** The most snippets of a shop, and the most origins of a snippet. */
export const countMax = 30

const remoteHost = /(?:https|wss):\/\/(?:[a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]{1,62}/
const localHost = /(?:https?|wss?):\/\/(?:localhost|127\.0\.0\.1)/
const port = /:[1-9]\d{0,4}/
/**
 * Matches an origin: a scheme, a host name and an optional port. It allows no character that could inject
 * anything into a content security policy.
 */
const originPattern = new RegExp(`^(?:${remoteHost.source}|${localHost.source})(?:${port.source})?$`)

/** Returns whether a snippet may be allowed to use an origin. */
export function isOrigin(origin: string): boolean {
  return origin.length <= 200 && originPattern.test(origin) && URL.canParse(origin)
}

const snippetSchema = z.strictObject({
  name: text().trim().min(1).max(nameLengthMax).describe('Unique. Only staff see it'),
  placement: z.enum(placements),
  purpose: z.enum(purposes).default('marketing').describe('All but `necessary` wait for consent'),
  html: text().min(1).max(htmlLengthMax),
  origins: z
    .array(z.string().refine(isOrigin, 'must be an origin such as https://example.com, without a path or *'))
    .max(countMax)
    .default([])
    .describe('The origins that the content security policy allows on the pages with this snippet'),
  isEnabled: z.boolean().default(true),
})
/** HTML that the owner has added to the storefront. */
export type Snippet = z.output<typeof snippetSchema>

/** A shop's snippets, in the order in which they run. Store them with `writeSnippets`. */
export const snippetsSchema = z.object({ snippets: z.array(snippetSchema).max(countMax) })
/** A shop's snippets. */
export type Snippets = z.output<typeof snippetsSchema>

/** The snippets, in the order in which they run. */
export const snippetRecords = defineRecords({
  name: 'snippets',
  noun: 'snippet',
  schema: z.object(snippetSchema.shape),
  idField: 'name',
  countMax,
  secretFields: [],
})
