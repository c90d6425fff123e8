/** Stores the lists of records that an extension declares with `souk.defineRecords`. */

import { mapValues } from 'es-toolkit/object'
import { z } from 'zod'
import { currentActor } from '#http/core/auth/actor.ts'
import type { RecordKind } from '#node/api.ts'
import type { Fields } from '#node/extension.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import { omitUndefined } from '#util/id-schemas.ts'
import { parse } from './content.ts'
import { fieldsSchema, toSchema } from './fields.ts'

/** The fields of a record. */
export type Row = Record<string, unknown>

const definitionSchema = z
  .strictObject({
    name: z.string().regex(/^[a-z][a-z0-9-]{0,18}$/, 'up to 19 lowercase letters, digits and hyphens'),
    fields: fieldsSchema,
    idField: z.string(),
    personField: z.string().optional(),
    countMax: z.int().min(1).max(10_000),
    urlPrefix: z
      .string()
      .max(100)
      .regex(/^(\/[\w.-]+)+$/, 'a path such as /blog')
      .optional(),
  })
  .refine(({ fields, idField }) => {
    const id = fields[idField]
    if (id?.type === 'text' && (id.lengthMax ?? 0) > 255) return false
    return (id?.type === 'handle' || id?.type === 'text') && !id.isOptional
  }, 'idField names a required field of the type handle, or text with up to 255 characters')
  .refine(({ fields, personField }) => {
    const person = fields[personField ?? '']
    return personField === undefined || (person?.type === 'email' && !person.isOptional)
  }, 'personField names a required field of the type email')
  // Personal data must stay erasable. Erasing a customer deletes their records, but not image files, and not
  // the record ids that remain in redirects and logs. So a record with a `personField` may have no images and
  // no URL, and its id must be a handle instead of free text.
  .refine(({ fields, idField, personField, urlPrefix }) => {
    const hasImages = Object.values(fields).some(({ type }) => type === 'image' || type === 'richText')
    return personField === undefined || (fields[idField]?.type === 'handle' && !urlPrefix && !hasImages)
  }, 'personal records have an id of the type handle, and no urlPrefix, image or richText')

/**
 * Marks a kind of record as personal data that belongs to the email address in `personField`. To keep that
 * data out of the audit log, changes by the extension are not logged, and changes by staff are logged without
 * ids or values.
 */
function toPersonal(kind: RecordKind<Row, Row>, personField: string): RecordKind<Row, Row> {
  return {
    ...kind,
    getOwner: (value) => value[personField] as string,
    describe(before, after) {
      if (currentActor()?.kind === 'extension') return []
      return kind.describe(before, after).map(({ action }) => ({ action, subject: '', changes: [] }))
    },
  }
}

/** A list that an extension has declared. */
export class ExtensionRecords {
  readonly name: string
  readonly fields: Fields
  readonly idField: string
  readonly urlPrefix: string | undefined
  /**
   * The record kind for normal reads. It skips stored records whose fields don't have the declared types, as
   * happens after the extension has changed its fields.
   */
  readonly typed: RecordKind<Row, Row>
  /**
   * The record kind that reads every record, including invalid ones. Writes use it too, so that the audit log
   * shows the previous values of an invalid record.
   */
  readonly untyped: RecordKind<Row, Row>
  /** Checks a value before it is written. */
  readonly writeSchema: z.ZodType<Row>

  /** @throws Error if the definition is invalid. */
  constructor(extension: string, definition: unknown) {
    const { name, fields, idField, personField, countMax, urlPrefix } = parse(
      'defineRecords',
      definitionSchema,
      definition,
    )
    const findNames = (type: string) => Object.keys(fields).filter((field) => fields[field]!.type === type)
    const [productsField] = findNames('products')
    // The colon prevents collisions with Souk's own record kinds, whose names have none.
    const kind = `${extension}:${name}`
    const define = (schema: z.ZodObject) =>
      defineRecords({
        name: kind,
        noun: kind,
        plural: name.replaceAll('-', ' '),
        schema,
        idField: idField as never,
        countMax,
        secretFields: [],
        detailFields: findNames('richText'),
        ...omitUndefined({ productsField, urlPrefix }),
        toAudited: (value) => ({ subject: z.string().catch('').parse(value[idField]), fields: value }),
      }) as RecordKind<Row, Row>
    this.name = name
    this.fields = fields
    this.idField = idField
    this.urlPrefix = urlPrefix
    this.typed = define(z.object(mapValues(fields, (field) => toSchema(field, 'read'))))
    const untyped = define(z.looseObject(mapValues(fields, () => z.unknown().optional())))
    this.untyped = personField === undefined ? untyped : toPersonal(untyped, personField)
    this.writeSchema = z
      .strictObject(mapValues(fields, (field) => toSchema(field, 'write')))
      // Reject the ids `.` and `..`, which a browser would resolve as path segments in the URL of the
      // record's form.
      .refine((value) => !['.', '..'].includes(value[idField] as string), { path: [idField] })
  }
}

/** @throws Error unless `records` comes from `defineRecords`. */
export function requireRecords(records: unknown): ExtensionRecords {
  if (records instanceof ExtensionRecords) return records
  throw new Error('pass the result of souk.defineRecords')
}
