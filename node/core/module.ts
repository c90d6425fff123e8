/** The interface between the core and the features that run on it. See docs/internals/modules.md. */

import type { z } from 'zod'
import type { Changes } from '#node/core/cluster/changes.ts'
import type { Fields } from '#node/core/cluster/fields.ts'
import type { AnyCommand, Command, Observer } from '#node/core/log/commands.ts'
import type { Rpc, Topic } from '#node/core/network/messages.ts'
import type { Combined, Events, ModuleState } from '#node/core/state/definition.ts'
import type { CoreRows } from '#node/core/state/rows.ts'
import type { CounterHelp } from '#util/metrics.ts'
import type { Core } from './core.ts'

export { command } from '#node/core/log/commands.ts'
export { collectEffects, effect, failed, staleRevision, succeeded } from '#node/core/log/outcome.ts'
export { query } from '#node/core/log/reads.ts'
export type { Combined, Database, Events, PersonalData, StoredEvent } from '#node/core/state/definition.ts'

/**
 * The services that a module's `create` returns, by name. The core calls these methods on each service that
 * has them:
 *
 * - `start` and `stop`.
 * - `flushBeforeStop`, at the beginning of a graceful shutdown. It must resolve within seconds.
 * - `beforeRetirement`, before the node stops because a restored cluster has replaced its cluster. It must
 *   resolve within seconds too.
 */
export type Services = Readonly<Record<string, object>>

/**
 * The types of a module's rows, services, ports and events, from which the type of the whole node is built.
 */
type ModuleTypes = Readonly<Record<'rows' | 'localRows' | 'services' | 'ports' | 'eventFields', unknown>>

type ModuleDefinition<
  Needs extends readonly Module[],
  Rows,
  LocalRows,
  OwnServices,
  Ports,
  Payload = z.ZodRawShape,
> = ModuleState<Needs, Rows, LocalRows> & {
  /** The modules whose rows and services this module uses. They must precede it in the application's list. */
  readonly needs?: Needs
  /**
   * The commands that change the module's rows. Each may use only the rows of the core, of `needs` and of
   * this module.
   */
  readonly commands?: readonly AnyCommand[]
  /** Called before each command of any module is applied. See `Observer`. */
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
  readonly events?: Events<CoreRows & Combined<Needs, 'rows'> & Rows, Payload>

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
  readonly tables: NonNullable<ModuleState['tables']>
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
  Payload extends z.ZodRawShape = Record<never, never>,
>(
  definition: ModuleDefinition<Needs, Rows, LocalRows, OwnServices, Ports, Payload> & {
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
    eventFields: { [Name in keyof Payload]?: z.output<Payload[Name]> }
  }
> {
  return { tables: {}, ...definition } as never
}
