/** The parts of an OpenAPI 3.1 document that Souk's own document uses. */

/** A JSON Schema. */
export type Schema = {
  readonly $ref?: string
  readonly allOf?: readonly Schema[]
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: Schema | boolean
  readonly items?: Schema
  readonly enum?: readonly unknown[]
  readonly default?: unknown
  readonly example?: unknown
  readonly format?: string
  readonly pattern?: string
  readonly minimum?: number
  readonly maximum?: number
  readonly exclusiveMinimum?: number
  readonly exclusiveMaximum?: number
  readonly minLength?: number
  readonly maxLength?: number
  readonly minItems?: number
  readonly maxItems?: number
}

/** The schema of a body, by media type. */
export type Content = Readonly<Record<string, { readonly schema?: Schema }>>
/** A header of a response. */
type Header = { readonly required?: boolean; readonly schema?: Schema }
/** A parameter of a request. */
type Parameter = Header & { readonly name: string; readonly in: string }
/** A response of an operation. */
export type Outcome = {
  readonly description: string
  readonly headers?: Readonly<Record<string, Header>>
  readonly content?: Content
}

/** An operation, with its place in the document. `method` is in upper case. */
export type Operation = {
  readonly method: string
  readonly path: string
  readonly operationId: string
  readonly summary: string
  readonly tags: readonly string[]
  readonly security: readonly Readonly<Record<string, readonly string[]>>[]
  readonly parameters: readonly Parameter[]
  readonly requestBody?: { readonly required?: boolean; readonly content: Content }
  readonly responses: Readonly<Record<string, Outcome>>
}

/** An OpenAPI document. */
export type ApiDocument = {
  readonly info: { readonly description: string; readonly version: string }
  readonly paths: Readonly<Record<string, Readonly<Record<string, Omit<Operation, 'method' | 'path'>>>>>
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> }
}

/** Returns the operations of a document, in its order. */
export function listOperations({ paths }: ApiDocument): Operation[] {
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => ({
      ...operation,
      method: method.toUpperCase(),
      path,
    })),
  )
}

/** A schema without references and combinations at its top. */
export type Shape = Omit<Schema, '$ref' | 'allOf' | 'anyOf' | 'oneOf' | 'type'> & {
  /** Its name among the document's schemas. */
  readonly name?: string
  /** The JSON types that it allows. If there are none, it allows any. */
  readonly types: readonly string[]
  /** Its alternatives, if there are several besides null. */
  readonly choices?: readonly Shape[]
}

/** Combines two shapes. Where they differ, `later` refines `earlier`, as Zod's `extend` and `nullable` do. */
function merge(earlier: Shape, later: Shape): Shape {
  return {
    ...earlier,
    ...later,
    types: later.types.length > 0 ? later.types : earlier.types,
    properties: { ...earlier.properties, ...later.properties },
    required: [...(earlier.required ?? []), ...(later.required ?? [])],
  }
}

/** Resolves a schema's reference, its `allOf`, and the alternative of being null. */
export function toShape(document: ApiDocument, schema: Schema): Shape {
  const { $ref, allOf = [], anyOf, oneOf, type = [], ...own } = schema
  const resolve = (part: Schema): Shape => toShape(document, part)
  const parts = allOf.map(resolve)
  const name = $ref?.split('/').at(-1)
  if (name !== undefined) parts.unshift({ ...resolve(document.components.schemas[name]!), name })
  const alternatives = (anyOf ?? oneOf ?? []).map(resolve)
  if (alternatives.length > 0) {
    const types = [...new Set(alternatives.flatMap((alternative) => alternative.types))]
    const choices = alternatives.filter((alternative) => alternative.types.join() !== 'null')
    parts.push(choices.length === 1 ? { ...choices[0], types } : { types, choices })
  }
  return [...parts, { ...own, types: [type].flat() }].reduce(merge)
}
