/** Finds the changes between two OpenAPI documents that can break a program. See docs/extending/stability.md. */

import { isDeepStrictEqual } from 'node:util'
import {
  listOperations,
  toShape,
  type ApiDocument,
  type Content,
  type Operation,
  type Schema,
  type Shape,
} from '#http/ops/docs/reference/document.ts'

/** A request's schema may only allow more than before, and a response's may only promise more. */
type Direction = 'request' | 'response'
type Pair<T> = readonly [before: T, after: T]

const lowerBounds = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems'] as const
const upperBounds = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems'] as const

function allows({ types }: Shape, type: string): boolean {
  return types.length === 0 || types.includes(type) || (type === 'integer' && types.includes('number'))
}

/** Returns the types that `wide` allows, and `narrow` does not. */
function listExtraTypes(wide: Shape, narrow: Shape): string[] {
  return (wide.types.length === 0 ? ['any'] : wide.types).filter((type) => !allows(narrow, type))
}

function* compareRequests([before, after]: Pair<Shape>): Generator<string> {
  for (const type of listExtraTypes(before, after)) yield `can no longer be ${type}`
  if (after.enum !== undefined)
    for (const value of before.enum ?? ['any value'])
      if (!after.enum.includes(value)) yield `can no longer be ${String(value)}`
  for (const bound of lowerBounds)
    if ((after[bound] ?? -Infinity) > (before[bound] ?? -Infinity)) yield `has a higher ${bound}`
  for (const bound of upperBounds)
    if ((after[bound] ?? Infinity) < (before[bound] ?? Infinity)) yield `has a lower ${bound}`
  for (const key of ['pattern', 'format'] as const)
    if (after[key] !== undefined && after[key] !== before[key]) yield `has another ${key}`
  if (before.default !== undefined && !isDeepStrictEqual(before.default, after.default))
    yield 'has another default'
  if (after.additionalProperties === false && before.additionalProperties !== false)
    yield 'refuses other fields'
  for (const name of new Set(after.required).difference(new Set(before.required))) yield `requires ${name}`
}

function* compareResponses([before, after]: Pair<Shape>): Generator<string> {
  for (const type of listExtraTypes(after, before)) yield `can now be ${type}`
  if (before.format !== undefined && after.format !== before.format) yield 'has another format'
  if (after.enum !== undefined)
    for (const value of before.enum ?? []) if (!after.enum.includes(value)) yield `is never ${String(value)}`
  for (const name of new Set(before.required).difference(new Set(after.required)))
    if (after.properties?.[name] !== undefined) yield `may lack ${name}`
}

class Comparison {
  readonly #documents: Pair<ApiDocument>
  /** The results for references. Each operation refers to `Problem` about nine times. */
  readonly #known = new Map<string, string[]>()

  constructor(documents: Pair<ApiDocument>) {
    this.#documents = documents
  }

  #schemas(place: string, direction: Direction, [before, after]: Pair<Schema | undefined>): string[] {
    const shapes = [
      toShape(this.#documents[0], before ?? {}),
      toShape(this.#documents[1], after ?? {}),
    ] as const
    const compare = (): string[] => this.#shapes(place, direction, shapes)
    return before?.$ref !== undefined && after?.$ref !== undefined
      ? this.#known.getOrInsertComputed(`${direction} ${before.$ref} ${after.$ref}`, compare)
      : compare()
  }

  #shapes(path: string, direction: Direction, [before, after]: Pair<Shape>): string[] {
    // Name a change by its schema if that has a name, so that it is listed once for all its operations.
    const place = before.name ?? path
    const own = direction === 'request' ? compareRequests([before, after]) : compareResponses([before, after])
    const found = Array.from(own, (change) => `${place} ${change}`)
    if (before.choices !== undefined || after.choices !== undefined) {
      // Compare each earlier alternative with the one that is now the most similar.
      for (const choice of before.choices ?? [before]) {
        const results = (after.choices ?? [after]).map((other) =>
          this.#shapes(place, direction, [choice, other]),
        )
        found.push(...results.toSorted((one, other) => one.length - other.length)[0]!)
      }
      return found
    }
    for (const [name, schema] of Object.entries(before.properties ?? {})) {
      const now = after.properties?.[name]
      if (now === undefined) found.push(`${place}.${name} is gone`)
      else found.push(...this.#schemas(`${place}.${name}`, direction, [schema, now]))
    }
    for (const key of ['items', 'additionalProperties'] as const) {
      const [old, now] = [before[key], after[key]]
      if (typeof old === 'object' && typeof now === 'object')
        found.push(...this.#schemas(`${place}[]`, direction, [old, now]))
    }
    return found
  }

  #contents(place: string, direction: Direction, [before = {}, after = {}]: Pair<Content | undefined>) {
    return Object.entries(before).flatMap(([type, { schema }]) =>
      type in after
        ? this.#schemas(place, direction, [schema, after[type]!.schema])
        : `${place} is never ${type}`,
    )
  }

  *operations(route: string, [before, after]: Pair<Operation>): Generator<string> {
    if (after.operationId !== before.operationId) yield `${route} has another operationId`
    const [wasOpenTo, isOpenTo] = [before, after].map(({ security }) =>
      security.map((one) => JSON.stringify(one)),
    )
    if (isOpenTo!.length > 0)
      for (const caller of wasOpenTo!.length > 0 ? wasOpenTo! : ['anybody'])
        if (!isOpenTo!.includes(caller)) yield `${route} refuses ${caller}`
    // Compare the parameters as if they were the fields of an object.
    const toObject = ({ parameters }: Operation): Schema => ({
      properties: Object.fromEntries(parameters.map((one) => [`${one.in}.${one.name}`, one.schema ?? {}])),
      required: parameters.filter(({ required }) => required).map((one) => `${one.in}.${one.name}`),
    })
    yield* this.#schemas(route, 'request', [toObject(before), toObject(after)])
    if (after.requestBody?.required && !before.requestBody?.required) yield `${route} requires a body`
    yield* this.#contents(`${route} body`, 'request', [
      before.requestBody?.content,
      after.requestBody?.content,
    ])
    for (const [status, { content, headers = {} }] of Object.entries(before.responses)) {
      const now = after.responses[status]
      if (now === undefined) {
        if (Number(status) < 400) yield `${route} never responds with ${status}`
        continue
      }
      for (const name of Object.keys(headers))
        if (now.headers?.[name] === undefined) yield `${route} ${status} lacks the header ${name}`
      yield* this.#contents(`${route} ${status}`, 'response', [content, now.content])
    }
  }
}

/** Returns a sentence for each change that can break a program which follows the document `before`. */
export function findBreaks(before: ApiDocument, after: ApiDocument): string[] {
  const comparison = new Comparison([before, after])
  const toRoute = ({ method, path }: Operation): string => `${method} ${path}`
  const current = new Map(listOperations(after).map((operation) => [toRoute(operation), operation]))
  const breaks = listOperations(before).flatMap((operation) => {
    const route = toRoute(operation)
    const now = current.get(route)
    return now === undefined ? `${route} is gone` : [...comparison.operations(route, [operation, now])]
  })
  return [...new Set(breaks)].sort()
}
