/** Schemas of the sections that the home page and content pages are made of, and of links. */

import { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { defineImageSchema, lengthsMax, trimmed } from './content-fields.ts'

/** The most sections on a page. */
export const sectionsMax = 20
/** The most products or collections that one section lists. */
export const sectionItemsMax = 12
/** The most collections on a page. Each costs a scan of the catalog. */
export const pageCollectionsMax = 12

/** Validates the target of a link: a path in the shop, or an http, https, mailto or tel URL. */
export const hrefSchema = trimmed(lengthsMax.href).regex(
  /^(\/|([Hh][Tt][Tt][Pp][Ss]?:\/\/[^\s\\]|mailto:|tel:|\/[^\s\\/])[^\s\\]*)$/,
  'expected a URL such as /collections/sale or https://example.com',
)

/** Validates a labeled link. */
export const linkSchema = z.strictObject({ label: trimmed(lengthsMax.label).min(1), href: hrefSchema })
/** Validates the image of a section. */
export const imageSchema = defineImageSchema(z.strictObject as typeof z.object)
  .nullable()
  .default(null)

const handles = (what: string) =>
  z
    .array(text().min(1).max(lengthsMax.name))
    .max(sectionItemsMax)
    .default([])
    .describe(`Handles of ${what}, in order. Those that shoppers can’t see are skipped`)
const common = {
  id: trimmed(40)
    .regex(/^([a-z][a-z0-9-]*)?$/, 'use lowercase letters, digits and hyphens')
    .default('')
    .describe('Unique on its page. The element is `#section-ID`. If empty, Souk chooses one'),
  heading: trimmed(lengthsMax.title).default(''),
}
const words = {
  ...common,
  text: trimmed(lengthsMax.html).default('').describe('HTML'),
  button: linkSchema.nullable().default(null),
}
const align = z.enum(['start', 'center']).default('start')

/** Validates a section. */
export const sectionSchema = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('banner'), ...words, image: imageSchema, align }),
  z.strictObject({
    type: z.literal('image-with-text'),
    ...words,
    image: imageSchema,
    imagePosition: z.enum(['start', 'end']).default('end'),
  }),
  z.strictObject({ type: z.literal('text'), ...words, align }),
  z.strictObject({
    type: z.literal('collection'),
    ...common,
    collection: text()
      .min(1)
      .max(lengthsMax.handle)
      .nullable()
      .default(null)
      .describe('A handle. If null, the newest products'),
    limit: z.int().min(1).max(sectionItemsMax).default(4),
  }),
  z.strictObject({ type: z.literal('products'), ...common, products: handles('products') }),
  z.strictObject({ type: z.literal('collection-list'), ...common, collections: handles('collections') }),
])

/** A section of a page. */
export type Section = z.output<typeof sectionSchema>
/** The sections of the given types. */
export type SectionOf<Type extends Section['type']> = Extract<Section, { type: Type }>
/** A section that can be the hero, the large opening section of a page. */
export type Hero = SectionOf<'banner' | 'image-with-text'>
/** A labeled link. */
export type Link = z.output<typeof linkSchema>

/** Returns a section with the defaults of its type. */
export function createSection(fields: z.input<typeof sectionSchema>): Section {
  return sectionSchema.parse(fields)
}

/**
 * Returns whether a section can be a page's hero. If such a section comes first, its heading is the page's
 * main heading.
 */
export function isHero(section: Section | undefined): section is Hero {
  return section?.type === 'banner' || section?.type === 'image-with-text'
}

/** Returns the handles of the collections that a section shows. */
export function listSectionCollections(section: Section): readonly string[] {
  if (section.type === 'collection-list') return section.collections
  return section.type === 'collection' && section.collection !== null ? [section.collection] : []
}

/** Gives each section without an id the first unused id for its type, such as `text-2`. */
export function withIds(sections: readonly Section[]): Section[] {
  const taken = new Set(sections.map((section) => section.id))
  return sections.map((section) => {
    if (section.id !== '') return section
    let number = 1
    while (taken.has(`${section.type}-${number}`)) number += 1
    const id = `${section.type}-${number}`
    taken.add(id)
    return { ...section, id }
  })
}
