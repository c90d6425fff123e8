/** The interface between the core and the features that run on it. See docs/internals/modules.md. */

import type { z } from 'zod'
import type { LogIndex, UserId } from '../util/ids.ts'
import type { CounterHelp } from '../util/metrics.ts'
import type { Application } from './application.ts'
import type { Changes } from './cluster/changes.ts'
import type { Fields } from './cluster/fields.ts'
import type { AnyCommand, Command, Observer } from './log/commands.ts'
import type { Rpc, Topic } from './network/messages.ts'
import type { Trigger } from './sqlite/changesets.ts'
import type { Connection } from './sqlite/connection.ts'
import type { Meta } from './sqlite/meta.ts'
import type { JsonColumn } from './state/dropped-fields.ts'
import type { StorageDefinition } from './state/layout.ts'
import type { CoreRows } from './state/rows.ts'
import type { Core } from './wiring.ts'

export { command } from './log/commands.ts'
export { collectEffects, effect, failed, staleRevision, succeeded } from './log/outcome.ts'
export { query } from './log/reads.ts'

/** Turns `A | B` into `A & B`. */
type Intersection<Union> = (Union extends unknown ? (each: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never

/**
 * A function type with the bivariant parameters of a method, so that every module is assignable to `Module`.
 */
type Method<Arguments extends unknown[], Result> = { call(...args: Arguments): Result }['call']

/**
 * The services that `create` returns, by name. The core calls `start` and `stop` on each service that has
 * them. A graceful shutdown first awaits `flushBeforeStop`, which must resolve within seconds. So must
 * `beforeRetirement`, when the cluster has been replaced.
 */
export type Services = { readonly [name: string]: object }

/** One database, as a module's table classes use it. */
export type Database = { readonly connection: Connection; readonly meta: Meta }

/** What is stored of an event. */
export type StoredEvent = {
  readonly number: number
  readonly type: string
  /** The id of what the event is about. */
  readonly subject: string
  /**
   * Which version of the subject the event is about, as its module counts them. 0 if only the current one
   * matters.
   */
  readonly subjectVersion: number
}

/** The events of a module. */
export type Events<Rows = unknown, Type extends string = string, Payload = z.ZodRawShape> = {
  /**
   * Each is `NOUN.VERB`. A module may also list the types of a module that it needs, to add fields to them.
   */
  readonly types: readonly Type[]
  /** The schemas of the fields that `load` adds to an event. */
  readonly payload: Payload
  /** Reads an event's fields from the current rows. A field that is null or undefined is left out. */
  readonly load: Method<
    [rows: Rows, event: StoredEvent],
    { readonly [Name in keyof NoInfer<Payload>]?: z.output<Payload[Name]> | null | undefined }
  >
}

/**
 * The types of a module's rows, services, ports and events, from which the type of the whole node is built.
 */
type ModuleTypes = Readonly<
  Record<'rows' | 'localRows' | 'services' | 'ports' | 'eventTypes' | 'eventFields', unknown>
>

/** Combines one contribution of all `Modules`. */
export type Combined<Modules extends readonly Module[], Key extends keyof ModuleTypes> = Intersection<
  NonNullable<Modules[number]['types']>[Key]
>

type ModuleDefinition<
  Needs extends readonly Module[],
  Rows,
  LocalRows,
  OwnServices,
  Ports,
  EventType extends string = string,
  Payload = z.ZodRawShape,
> = StorageDefinition & {
  readonly name: string
  /** The modules whose rows and services this module uses. They must precede it in the application's list. */
  readonly needs?: Needs
  /**
   * The commands that change the module's rows. Each may use only the rows of the core, of `needs` and of
   * this module.
   */
  readonly commands?: readonly AnyCommand[]
  /** SQL triggers on the tables of `shop.db`, by which the module follows the writes of another. */
  readonly triggers?: readonly Trigger[]
  /** The JSON that commands rewrite. The primary warns if that drops a field which the schema lacks. */
  readonly jsonColumns?: readonly JsonColumn[]
  /** Sees the commands of all modules. See `Observer`. */
  observe?(
    rows: Core<Combined<Needs, 'rows'> & Rows>['stores']['shop'],
    command: Command,
  ): ReturnType<Observer>
  /**
   * The counters that the module increments with `core.metrics.add`. It reports gauges with
   * `core.metrics.collect`.
   */
  readonly counters?: CounterHelp
  /** The RPCs that the module handles. A node does not start unless each has a handler. */
  readonly rpcs?: readonly Rpc[]
  /** The gossip topics that the module subscribes to. */
  readonly topics?: readonly Topic[]
  /**
   * The fields that the module adds to messages of the core. It supplies their values with
   * `core.fields.provide`.
   */
  readonly fields?: readonly Fields[]
  /**
   * The change streams that carry the module's state to non-voters. `create` connects each with
   * `core.changes`.
   */
  readonly changes?: readonly Changes[]
  /**
   * The events that the module's commands append. The core only collects them, for the module that serves
   * them.
   */
  readonly events?: Events<CoreRows & Combined<Needs, 'rows'> & Rows, EventType, Payload>

  /**
   * Creates the table classes of `shop.db`. They become properties of `core.stores.shop`, and of the rows in
   * `apply`.
   */
  rows?(
    database: Database,
    rows: CoreRows & { readonly application: Application } & Combined<Needs, 'rows'>,
  ): Rows
  /** Creates the table classes of `local.db`. They become properties of `core.stores.local`. */
  localRows?(database: Database): LocalRows
  /**
   * Returns the log index of the latest erasure of personal data. The log is compacted through it promptly.
   */
  erasedIndex?(rows: Rows): LogIndex
  /**
   * Deletes an erased user's rows from `shop.db`. It runs within the erasing command, so it must be
   * bounded.
   */
  eraseUser?(rows: Rows, user: UserId): void
  /** Deletes an erased user's rows from `local.db`, on every node. */
  eraseLocalUser?(rows: LocalRows, user: UserId): void
  /**
   * Deletes what `local.db` records about other members. It runs when `souk recover` starts a new cluster
   * without them.
   */
  forgetMembers?(rows: LocalRows): void

  /**
   * Creates the module's services. They become properties of the node's API.
   *
   * @param services The services of the modules in `needs`.
   * @param ports What the process injects, such as a file system, so that the simulator can replace it.
   */
  create(
    core: Core<Combined<Needs, 'rows'> & Rows, Combined<Needs, 'localRows'> & LocalRows>,
    services: Combined<Needs, 'services'>,
    ports: Ports,
  ): OwnServices
}

/** A feature that runs on the core. */
export type Module<Types extends ModuleTypes = ModuleTypes> = ModuleDefinition<
  readonly Module[],
  unknown,
  unknown,
  Services,
  unknown
> & {
  readonly tables: NonNullable<StorageDefinition['tables']>
  /** Exists only so that TypeScript can look up the module's types. It has no value at run time. */
  readonly types?: Types
}

/** The result type of `defineModule`: the module, or an error text if a command uses undeclared rows. */
type Checked<Commands, Rows, Types extends ModuleTypes> = [Commands] extends [
  AnyCommand<Core<Rows>['stores']['shop']>,
]
  ? Module<Types>
  : 'error: a command uses rows that its module neither has nor needs'

/**
 * Defines a feature: its tables, commands, RPCs and services. The core derives everything else from the list
 * of modules.
 */
export function defineModule<
  const Needs extends readonly Module[] = [],
  Rows = object,
  LocalRows = object,
  OwnServices extends Services = Services,
  Ports = object,
  Commands extends AnyCommand = never,
  const EventType extends string = never,
  Payload extends z.ZodRawShape = Record<never, never>,
>(
  definition: ModuleDefinition<Needs, Rows, LocalRows, OwnServices, Ports, EventType, Payload> & {
    readonly commands?: readonly Commands[]
  },
): Checked<
  Commands,
  Combined<Needs, 'rows'> & Rows,
  {
    rows: Combined<Needs, 'rows'> & Rows
    localRows: Combined<Needs, 'localRows'> & LocalRows
    services: OwnServices
    ports: Ports
    eventTypes: Record<EventType, true>
    eventFields: { [Name in keyof Payload]?: z.output<Payload[Name]> }
  }
> {
  return { tables: {}, ...definition } as never
}
