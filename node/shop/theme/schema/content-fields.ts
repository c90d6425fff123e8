/** The fields that collections and the sections of a theme have in common. */

import type { z } from 'zod'
import { text } from '#util/id-schemas.ts'
import { focalPointSchema } from '#util/image.ts'

/** The maximum length of each text. */
export const lengthsMax = { handle: 100, title: 100, html: 10_000, name: 255, alt: 500, label: 60, href: 500 }

/**
 * Returns the schema of a text that is trimmed of surrounding white space, and then has at most `lengthMax`
 * characters.
 */
export const trimmed = (lengthMax: number) => text('contains invalid characters').trim().max(lengthMax)

/**
 * Returns the schema of an image that the merchant chooses. `object` is the zod function that builds the
 * schema, such as `z.object`, and so decides what happens to unknown fields.
 */
export function defineImageSchema(object: typeof z.object) {
  return object({
    src: trimmed(2_000).regex(
      /^([Hh][Tt][Tt][Pp][Ss]?:\/\/\S+|\/drawings\/[^/]+|\/pictures\/[0-9a-f]{32}\/\d{1,5}x\d{1,5}\.webp)$/,
      'expected the `src` of an uploaded image, or an absolute URL',
    ),
    alt: trimmed(lengthsMax.alt).default(''),
    focalPoint: focalPointSchema.optional(),
  })
}
