import type { z } from 'zod'
import { SoukError } from '../../util/errors.ts'
import { withValues } from '../../util/message.ts'

/** The definition of a shop-wide setting: a named JSON document. The module that uses it supplies the schema. */
export type Setting<Value> = {
  /** Lowercase with hyphens. It is stored, so it must never change. */
  readonly name: string
  readonly schema: z.ZodType<Value>
  /** The default, used while the setting is unset or its stored value fails validation. */
  readonly initial: Value
  /** A stored value that fails validation loses only the invalid parts. Not for a setting that a missing part makes unsafe. */
  readonly isDivisible?: boolean
  /** Raises its limit to `largeSettingSizeBytesMax`. Only a few may be large, because four settings must fit in a frame. */
  readonly isLarge?: boolean
}

/** A setting's value and revision. The revision increases with each change, and is 0 if it was never set. */
export type SettingValue<Value> = { readonly value: Value; readonly revision: number }

/** A changed handle of an item in a setting that is a list. */
export type Rename = { readonly from: string; readonly to: string }

/** Maximum length of a setting's JSON, in characters: enough for a logo and a few hundred texts. */
export const settingLengthMax = 400_000
/** Maximum size of a large setting's JSON: enough for a theme with its fonts. */
export const largeSettingSizeBytesMax = 1_000_000

/** @throws `too-large` if `json` exceeds the limit of the setting */
export function requireFits({ isLarge = false }: Setting<unknown>, json: string): void {
  const [size, max] = isLarge
    ? [Buffer.byteLength(json), largeSettingSizeBytesMax]
    : [json.length, settingLengthMax]
  if (size > max)
    throw new SoukError(
      'too-large',
      withValues('the setting is larger than {size} kB', { size: max / 1_000 }),
    )
}

/** The setting with the day of each API key's last use. It changes daily, even if the keys only read. */
export const apiKeyUsesName = 'api-key-uses'
