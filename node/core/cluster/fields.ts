import type { z } from 'zod'
import { assert } from '#util/errors.ts'

/**
 * Extra fields that a module adds to one of the core's messages, such as the heartbeat. The module must list
 * them under `fields` in its definition.
 */
export type Fields<Values = unknown> = {
  /** The schema of the message that is extended. */
  readonly message: z.ZodObject
  readonly shape: z.ZodRawShape
  /** Returns these fields from a received message, which the transport has already validated. */
  read(message: object): Values
}

/**
 * Defines additional top-level fields of a core message, such as `heartbeatSchema` or `announcementSchema`.
 */
export function fields<Shape extends z.ZodRawShape>(
  message: z.ZodObject,
  shape: Shape,
): Fields<z.infer<z.ZodObject<Shape>>> {
  return { message, shape, read: (received) => received as z.infer<z.ZodObject<Shape>> }
}

/**
 * Returns `schema` extended with the fields in `all` that were declared for it.
 * @throws InvariantError if a field name is used twice.
 */
export function withFields<Schema extends z.ZodType>(schema: Schema, all: readonly Fields[]): Schema {
  let extended: z.ZodObject | undefined
  for (const { message, shape } of all.filter((each) => each.message === (schema as z.ZodType))) {
    extended ??= message
    for (const name of Object.keys(shape)) assert(!(name in extended.shape), `field ${name} is defined twice`)
    extended = extended.extend(shape)
  }
  return (extended ?? schema) as Schema
}

type Provider<Values> = {
  /**
   * Returns the values that this node puts in a module's extra message fields. Called for each message sent.
   */
  values(): Values
  /** Returns why a peer's join or bootstrap request must be refused, or null. */
  check(received: Values): string | null
}

/** Fills in and checks the modules' fields when the core sends or receives a message. */
export class MessageFields {
  readonly #declared: readonly Fields[]
  readonly #providers = new Map<Fields, Provider<unknown>>()

  constructor(declared: readonly Fields[]) {
    this.#declared = declared
  }

  /**
   * Registers the source of a module's fields.
   * @throws InvariantError if no module lists them.
   */
  provide<Values>(
    own: Fields<Values>,
    values: () => Values,
    check: Provider<Values>['check'] = () => null,
  ): void {
    assert(this.#declared.includes(own), `no module lists the fields ${Object.keys(own.shape).join(', ')}`)
    this.#providers.set(own, { values, check })
  }

  /** Returns the current values of all fields that modules add to `message`. */
  collect(message: z.ZodObject): object {
    return Object.assign({}, ...this.#findProviders(message).map((provider) => provider.values()))
  }

  /**
   * Lets each module check its fields in a received message. Returns the first reason to refuse it, or null.
   */
  check(message: z.ZodObject, received: object): string | null {
    const reasons = this.#findProviders(message).map((provider) => provider.check(received))
    return reasons.find((reason) => reason !== null) ?? null
  }

  #findProviders(message: z.ZodObject): Provider<unknown>[] {
    return [...this.#providers].flatMap(([own, provider]) => (own.message === message ? [provider] : []))
  }
}
