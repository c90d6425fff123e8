/** The size limits of a setting and of a record. */

import { SoukError } from '#util/errors.ts'
import { withValues } from '#util/message.ts'

/** The length limit of the JSON, in characters: enough for a logo and a few hundred texts. */
export const settingLengthMax = 400_000
/** The size limit of a large setting's JSON: enough for a theme with its fonts. */
export const largeSettingSizeBytesMax = 1_000_000

/** @throws `too-large` if `json` exceeds the limit. The message names the setting or the kind of records. */
export function requireFits(
  { name, isLarge = false }: { readonly name: string; readonly isLarge?: boolean | undefined },
  json: string,
): void {
  const [size, max] = isLarge
    ? [Buffer.byteLength(json), largeSettingSizeBytesMax]
    : [json.length, settingLengthMax]
  if (size > max)
    throw new SoukError(
      'too-large',
      withValues('“{name}” can hold at most {size} kB', { name, size: max / 1_000 }),
    )
}
