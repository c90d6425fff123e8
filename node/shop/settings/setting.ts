import type { z } from 'zod'

/** The definition of a shop-wide setting: a named JSON document. The module that uses it supplies the schema. */
export type Setting<Value> = {
  /** Lowercase with hyphens. It is stored, so it must never change. */
  readonly name: string
  readonly schema: z.ZodType<Value>
  /** The default, used while the setting is unset or its stored value fails validation. */
  readonly initial: Value
}

/** A setting's value and revision. The revision increases with each change, and is 0 if it was never set. */
export type SettingValue<Value> = { readonly value: Value; readonly revision: number }

/** Maximum length of a setting's JSON, in characters: enough for a logo and a few hundred texts. */
export const settingLengthMax = 400_000

/** The setting with the day of each API key's last use. It changes daily, even if the keys only read. */
export const apiKeyUsesName = 'api-key-uses'
