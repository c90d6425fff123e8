/**
 * Generates GET and PUT endpoints for the merchant's settings. A setting's revision is its ETag (RFC 9110,
 * section 13.1.1).
 */

import { z } from '@hono/zod-openapi'
import type { Permission, Staff } from '#http/core/auth/roles.ts'
import type { AppContext } from '#http/core/context.ts'
import type { SettingValue, Setting } from '#node/api.ts'
import { invalidField } from '#util/field-errors.ts'
import { type EndpointSpec, type AdminRequest, JsonResult, administrator } from './endpoint.ts'
import { readHeader } from './input.ts'
import type { RouteOptions } from './options.ts'
import { requestObject } from './request-schemas.ts'
import { toEtagHeader, replaceSpec, readIfMatch, unmatchedRevision } from './versions.ts'

type Operation = Pick<EndpointSpec, 'summary' | 'problems'> &
  RouteOptions & { readonly permission: Permission }
type Operations = {
  readonly get: Operation
  readonly put: Operation
  /** The name of a JSON field that holds a list which may be long. `GET` streams that list. */
  readonly listField?: string | undefined
}

type Singleton<Stored, Body extends z.ZodType> = Operations & {
  readonly body: Body
  readonly response: z.ZodType
  readonly read: (shop: AppContext) => Stored | Promise<Stored>
  /**
   * Stores the body, and returns what it stored. `ifMatch` is the revision that the header requires, or null
   * for any.
   */
  readonly write: (request: AdminRequest<Body>, ifMatch: number | null) => Promise<Stored>
  /** Returns the response body. By default it is the value. */
  readonly serialize?: (stored: Stored, shop: AppContext) => unknown
}

/**
 * Returns GET and PUT endpoints for a resource with a single instance, such as the checkout settings. The
 * caller supplies the functions that read and write it.
 */
export function singletonEndpoints<Stored extends SettingValue<unknown>, Body extends z.ZodType>(
  path: string,
  singleton: Singleton<Stored, Body>,
) {
  const { get, put, listField, body, response, read, write, serialize = ({ value }) => value } = singleton

  const toResult = (shop: AppContext, stored: Stored): JsonResult =>
    new JsonResult(serialize(stored, shop), toEtagHeader(stored.revision))
  return [
    administrator(get.permission).get(path, {
      ...get,
      response,
      handler: async ({ shop }) => {
        const result = toResult(shop, await read(shop))
        if (listField === undefined) return result
        return shop.responses.jsonList(result.value as object, listField, result.headers)
      },
    }),
    administrator(put.permission).put(path, {
      ...replaceSpec,
      ...put,
      body,
      response,
      handler: async (request) => toResult(request.shop, await write(request, readIfMatch(request.context))),
    }),
  ]
}

type Fields<Shape extends z.ZodRawShape> = z.output<z.ZodObject<Shape>>
type Conversion<Value, Json> = {
  readonly fromJson: (body: Json) => Value
  readonly toJson: (value: Value, shop: AppContext) => object
}

type SettingOptions<Value, Shape extends z.ZodRawShape> = Operations & {
  /** The name of the setting's schema in the OpenAPI document. */
  readonly name: string
  /**
   * The fields of the setting's JSON, besides `revision`. If they differ from the stored value's fields, also
   * pass `fromJson` and `toJson`.
   */
  readonly fields: Shape
  /** Replaces `settings.write`, for a setting with rules beyond its schema. */
  readonly write?: (shop: AppContext, value: Value, revision: number, staff: Staff) => Promise<number>
} & Partial<Conversion<Value, Fields<Shape>>>

const revisionField = z
  .int()
  .min(0)
  .describe('The revision that you last read; initially 0. A request needs this field or If-Match')

/**
 * Reads and writes a value that has a revision. `write` takes the expected revision, or null to overwrite
 * unconditionally, and returns the new revision.
 */
type Store<Value> = {
  readonly read: (shop: AppContext) => SettingValue<Value> | Promise<SettingValue<Value>>
  readonly write: (shop: AppContext, value: Value, revision: number | null, staff: Staff) => Promise<number>
}
type Converting<Value, Shape extends z.ZodRawShape> =
  Fields<Shape> extends Value ? unknown : Conversion<Value, Fields<Shape>>

/**
 * Returns GET and PUT endpoints for a value with a revision, such as a whole list of records. A PUT names the
 * revision that it replaces, in If-Match or in the body's `revision`. If it has both, both must match.
 * `If-Match: *` alone replaces any revision.
 */
export function revisedEndpoints<Value, Shape extends z.ZodRawShape>(
  path: string,
  store: Store<Value>,
  options: Omit<SettingOptions<Value, Shape>, 'write'> & Converting<Value, Shape>,
) {
  const plain: Omit<SettingOptions<Value, Shape>, 'write'> = options
  const { get, put, listField, name, fields, fromJson, toJson = (value) => value as object } = plain
  return singletonEndpoints(path, {
    get,
    put,
    listField,
    body: requestObject(`${name}Input`, { ...(fields as object), revision: revisionField.optional() }),
    response: requestObject(name, { ...fields, revision: revisionField }),
    read: store.read,
    serialize: ({ value, revision }, shop) => ({ ...toJson(value, shop), revision }),
    write: async ({ shop, context, staff, body: { revision: inBody, ...json } }, ifMatch) => {
      const value = fromJson === undefined ? (json as Value) : fromJson(json as Fields<Shape>)
      const required = inBody ?? ifMatch
      if (required === null && readHeader(context, 'if-match') === undefined)
        throw invalidField('revision', 'required without an If-Match header')
      const revision = (ifMatch ?? required) === required ? required : unmatchedRevision
      return { value, revision: await store.write(shop, value, revision, staff) }
    },
  })
}

/** Returns the endpoints of a setting. See `revisedEndpoints`. */
export function settingEndpoints<Value, Shape extends z.ZodRawShape>(
  path: string,
  setting: Setting<Value>,
  options: SettingOptions<Value, Shape> & Converting<Value, Shape>,
) {
  const read = ({ node }: AppContext) => node.settings.read(setting)
  const write: Store<Value>['write'] = (shop, value, required, staff) => {
    const { settings } = shop.node
    const replace = ({ revision }: { revision: number }) =>
      options.write?.(shop, value, revision, staff) ?? settings.write(setting, value, revision)
    return required === null
      ? settings.readModifyWrite(() => read(shop), replace)
      : replace({ revision: required })
  }
  return revisedEndpoints<Value, Shape>(path, { read, write }, options)
}
