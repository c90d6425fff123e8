/**
 * Declares kinds of records. A record is one item in a list that the merchant maintains, such as a collection
 * or a page. Its kind describes the list.
 */

import type { z } from 'zod'
import { describeChange, type Audited, type SecretFields } from '#util/audit.ts'

/**
 * Describes how values of one kind are stored, parsed and audited. Each list of records and each setting has
 * a codec.
 */
export type Codec<Value> = {
  /** The `kind` of its rows. */
  readonly kind: string
  readonly schema: z.ZodType<Value>
  /** The feature level that storing a value needs. */
  readonly level?: number | undefined
  /** Returns the feature level that storing this value needs, if one of its fields is newer than its kind. */
  findLevel?(this: void, value: Value): number | undefined
  /**
   * If set, a stored value that fails validation loses only its invalid parts. Otherwise the whole value is
   * ignored.
   */
  readonly isDivisible?: boolean | undefined
  /** Raises the size limit to `largeSettingSizeBytesMax`. */
  readonly isLarge?: boolean | undefined
  /**
   * Set if the value also changes in an idle shop, without anybody's action. Such changes don't make a backup
   * count as outdated.
   */
  readonly isHousekeeping?: boolean | undefined
  readonly detailFields?: readonly string[]
  readonly countMax?: number
  readonly cacheLengthMax?: number
  readonly plural?: string
  readonly urlPrefix?: string | undefined
  /**
   * Returns the email address of the person that the record belongs to. If this is set, erasing that
   * person's data also deletes the record.
   */
  getOwner?(this: void, value: Value): string
  /** Returns `value` with `map` applied to each product handle in it. It must change nothing else. */
  mapProducts?(this: void, value: Value, map: (handle: string) => string): Value
  /** Returns the audit entries of a change. A value is undefined while it does not exist. */
  describe(before: Value | undefined, after: Value | undefined, position?: number): Audited[]
}

/** A kind of records, as `defineRecords` returns it. `Summary` is a record without its `detailFields`. */
export type RecordKind<Value, Summary = unknown> = Codec<Value> & {
  readonly shape: z.ZodRawShape
  readonly summarySchema: z.ZodType<Summary>
  readonly noun: string
  readonly plural: string
  readonly idField: string
  readonly toIdKey?: (id: string) => string
  readonly countMax: number
}

/**
 * A value and its revision. The revision is the log index of the value's last change. Renaming a product that
 * the value refers to also counts as a change.
 */
export type Stored<Value> = { readonly value: Value; readonly revision: number }

type Field<Value> = keyof Value & string
type TextField<Value> = { [Name in Field<Value>]: Value[Name] extends string ? Name : never }[Field<Value>]

type Definition<Value, Detail, Fields> = {
  /** Plural, in lowercase with hyphens, such as `size-guides`. It is stored, so it never changes. */
  readonly name: string
  /** Singular, such as `size-guide`. The actions in the audit log are `NOUN.created` and so on. */
  readonly noun: string
  /** What errors call the records. By default it is `name` with spaces. */
  readonly plural?: string
  /** The field that identifies a record. A write may change it. */
  readonly idField: TextField<Value>
  /** If set, a new id is refused if another record's id has the same key, as "Acme" and "ACME" may. */
  readonly toIdKey?: (id: string) => string
  readonly countMax: number
  /** The feature level that storing a record needs. */
  readonly level?: number
  /** Returns the feature level that a record needs for a field that an older release would misread. */
  readonly findLevel?: (value: Value) => number | undefined
  /** The size of each node's cache of parsed records, in characters. The default is in `replica.ts`. */
  readonly cacheLengthMax?: number
  /** The fields whose values are left out of the audit log, which only says that they have changed. */
  readonly secretFields: SecretFields<Field<NoInfer<Fields>>>
  /**
   * Large fields, such as a page's text. They are stored in a separate column, and `list` does not read them.
   */
  readonly detailFields?: readonly Detail[]
  /**
   * The field that holds a product handle or a list of handles. The products are stored by id, so the field
   * stays correct when a product's handle changes. Like the `detailFields`, this field is not part of a
   * summary.
   */
  readonly productsField?: Detail
  /** Set if each record has a page at `PREFIX/ID`. A changed id then leaves a redirect. */
  readonly urlPrefix?: string
  /**
   * Set if the records also change in an idle shop, without anybody's action. Such changes are not audited,
   * and don't make a backup count as outdated.
   */
  readonly isHousekeeping?: boolean
  /**
   * Returns the record's name in the audit log, and the fields whose changes are logged. The defaults are the
   * record's id and all its fields.
   */
  readonly toAudited?: (value: Value) => { readonly subject: string; readonly fields: Fields }
}

/** Returns the id of a record or of its summary. */
export function getId({ idField }: { readonly idField: string }, value: unknown): string {
  return (value as Record<string, string>)[idField]!
}

function mapHandles(handles: unknown, map: (handle: string) => string): unknown {
  if (Array.isArray(handles)) return handles.map((handle: string) => map(handle))
  return typeof handles === 'string' ? map(handles) : handles
}

/**
 * Declares an ordered list of records that every node stores. It needs no registration: pass it to the
 * methods of `node.records`. For personal data of shoppers, see README.md.
 */
export function defineRecords<
  Schema extends z.ZodObject,
  const Detail extends Field<z.output<Schema>> = never,
  Fields extends object = z.output<Schema>,
>(
  definition: { readonly schema: Schema } & Definition<z.output<Schema>, Detail, Fields>,
): RecordKind<z.output<Schema>, Omit<z.output<Schema>, Detail>> {
  type Value = z.output<Schema>
  const { name, schema, noun, secretFields, productsField, isHousekeeping = false } = definition
  const detailFields = [...(definition.detailFields ?? []), ...(productsField ? [productsField] : [])]
  const { toAudited = (value: Value) => ({ subject: getId(definition, value), fields: value }) } = definition
  const details = Object.fromEntries(detailFields.map((key) => [key, true]))
  return {
    ...definition,
    kind: name,
    plural: definition.plural ?? name.replaceAll('-', ' '),
    schema: schema as z.ZodType as z.ZodType<Value>,
    shape: schema.shape,
    detailFields,
    ...(productsField && {
      mapProducts: (value, map) => ({ ...value, [productsField]: mapHandles(value[productsField], map) }),
    }),
    summarySchema: (detailFields.length === 0
      ? schema
      : schema.omit(details as never)) as z.ZodType as z.ZodType<never>,
    describe(before, after, position) {
      if (isHousekeeping) return []
      const [was, is] = [before, after].map((value) => (value === undefined ? null : toAudited(value)))
      const values = [was?.fields ?? null, is ? { ...is.fields, position } : null] as const
      return describeChange(noun, (is ?? was)?.subject ?? '', values, secretFields)
    },
  }
}
