/**
 * A simplified view of the home page's sections, which `/api/home` uses: the "welcome" (heading, text, image
 * and button of the first section) and a list of collections.
 */

import { isDeepStrictEqual } from 'node:util'
import { z } from '@hono/zod-openapi'
import type { AppContext, SharedContext } from '#http/core/context.ts'
import { checkChanges } from '#http/core/ui/theme/checks.ts'
import { lengthsMax, trimmed } from '#node/shop/theme/schema/content-fields.ts'
import {
  createSection,
  imageSchema,
  isHero,
  linkSchema,
  listSectionCollections,
  type Section,
} from '#node/shop/theme/schema/sections.ts'
import { themeSetting } from '#node/shop/theme/settings.ts'

/** Validates a welcome. */
export const welcomeSchema = z.strictObject({
  heading: trimmed(lengthsMax.title).default('').describe('If empty, the shop’s name'),
  text: trimmed(lengthsMax.html).default('').describe('HTML. If empty, the shop’s description'),
  image: imageSchema,
  button: linkSchema.nullable().default(null).describe('If null, the button leads to all products'),
  collections: z
    .array(trimmed(lengthsMax.handle))
    .max(12)
    .default([])
    .describe('The handles of the collections to show, in order. If empty, the newest products are shown'),
})
/** The first section of the home page, and the collections on it. */
export type Welcome = z.output<typeof welcomeSchema>

function toWelcome({ node }: SharedContext, sections: readonly Section[]): Welcome {
  const [first] = sections
  const { heading = '', text = '', image = null, button = null } = isHero(first) ? first : {}
  const handles = [...new Set(sections.flatMap(listSectionCollections))]
  const collections = handles.filter((handle) => node.collections.find(handle) !== null)
  return { heading, text, image, button, collections }
}

/** Returns the welcome of the published home page. */
export function readWelcome(shop: SharedContext): Welcome {
  return toWelcome(shop, shop.branding.theme.home)
}

function showCollections(collections: string[]): Section[] {
  if (collections.length <= 1)
    return [createSection({ type: 'collection', collection: collections[0] ?? null, limit: 12 })]
  const rows = collections.map((collection) => createSection({ type: 'collection', collection }))
  return [createSection({ type: 'collection-list', collections }), ...rows]
}

/**
 * Returns the home page's sections with a new welcome and list of collections. Other sections, such as text,
 * are retained.
 */
function withWelcome(
  sections: readonly Section[],
  before: Welcome,
  { collections, ...fields }: Welcome,
): Section[] {
  const [first, ...rest] = sections
  const isSameLayout = isHero(first) && (first.image === null) === (fields.image === null)
  const hero = isSameLayout
    ? { ...first, ...fields }
    : createSection({ type: fields.image === null ? 'banner' : 'image-with-text', ...fields })
  const others = isHero(first) ? rest : sections
  if (isDeepStrictEqual(collections, before.collections)) return [hero, ...others]
  const kept = others.filter(({ type }) => type !== 'collection' && type !== 'collection-list')
  return [hero, ...showCollections(collections), ...kept]
}

/**
 * Applies `change` to the home page's welcome, publishes the result immediately, and returns it.
 * @throws `invalid-request`, or the errors of writing a setting
 */
export async function updateWelcome(
  shop: AppContext,
  change: (current: Welcome) => Welcome,
): Promise<Welcome> {
  const { home = shop.branding.theme.home } = await shop.node.settings.update(themeSetting, (own) => {
    const { theme } = shop.branding
    const current = toWelcome(shop, theme.home)
    const next = change(current)
    if (isDeepStrictEqual(next, current)) return own
    return { ...own, ...checkChanges(theme, { home: withWelcome(theme.home, current, next) }) }
  })
  return toWelcome(shop, home)
}
