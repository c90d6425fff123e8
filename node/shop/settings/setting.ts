import type { z } from 'zod'
import type { SecretFields } from '#util/audit.ts'

/**
 * The definition of a shop-wide setting: a named JSON document. The module that uses it supplies the schema.
 */
export type Setting<Value> = {
  /** Lowercase with hyphens. It is stored, so it must never change. */
  readonly name: string
  readonly schema: z.ZodType<Value>
  /** The feature level that storing the setting needs. */
  readonly level?: number
  /** The default, used while the setting is unset or its stored value fails validation. */
  readonly initial: Value
  /**
   * If set, a stored value that fails validation loses only its invalid parts, instead of being replaced by
   * the default. Don't set it if a missing part would make the setting unsafe.
   */
  readonly isDivisible?: boolean
  /**
   * If set, the setting's size limit is raised to `largeSettingSizeBytesMax`. All settings of one write must
   * still fit in a log entry together.
   */
  readonly isLarge?: boolean
  /** The fields whose values are left out of the audit log, which only says that they have changed. */
  readonly secretFields?: SecretFields
  /** Returns the fields that the audit log compares. By default it compares all. */
  toAudited?(this: void, value: Value): object
  /**
   * Set to false for a setting that nodes change on their own rather than on behalf of staff. Its changes are
   * then left out of the audit log.
   */
  readonly isAudited?: false
  /**
   * Define this if the setting refers to products, which are then stored by id. Returns `value` with `map`
   * applied to each product handle.
   */
  mapProducts?(this: void, value: Value, map: (handle: string) => string): Value
}

/** A setting's value and revision. The revision increases with each change, and is 0 if it was never set. */
export type SettingValue<Value> = { readonly value: Value; readonly revision: number }
