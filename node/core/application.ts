import { clusterCommands } from '#node/core/cluster/commands.ts'
import { withFields, type Fields } from '#node/core/cluster/fields.ts'
import { clusterRpcs, clusterTopics } from '#node/core/cluster/messages.ts'
import { homeRpcs } from '#node/core/homes/messages.ts'
import type { AnyCommand } from '#node/core/log/commands.ts'
import { logRpcs } from '#node/core/log/messages.ts'
import type { Protocol, Rpc, Topic } from '#node/core/network/messages.ts'
import { CommandTable } from '#node/core/state/commands.ts'
import { coreStorage } from '#node/core/state/core-schema.ts'
import type { StateDefinition } from '#node/core/state/definition.ts'
import { createLayout } from '#node/core/state/layout.ts'
import { stateRpcs } from '#node/core/state/messages.ts'
import { assert } from '#util/errors.ts'
import type { Core } from './core.ts'
import type { Module, Services } from './module.ts'

/** The modules that a node runs, and everything that the core derives from them. */
export type Application<Modules extends readonly Module[] = readonly Module[]> = Protocol &
  StateDefinition<Modules> & {
    /** The fields that the modules add to messages of the core. */
    readonly fields: readonly Fields[]
  }

/**
 * Combines modules into an application.
 *
 * @throws InvariantError if a module precedes one that it needs, a name is used twice, or `createLayout`
 * throws.
 */
export function defineApplication<const Modules extends readonly Module[]>(definition: {
  readonly modules: Modules
  /** Increase it in a release that adds a command, a query, a table or a column. */
  readonly featureLevel: number
  /** The oldest feature level at which the modules work. The default is 1. */
  readonly oldestFeatureLevel?: number
}): Application<Modules> {
  const { modules, featureLevel, oldestFeatureLevel = 1 } = definition
  for (const [index, { name, needs = [] }] of modules.entries())
    for (const needed of needs)
      assert(
        modules.slice(0, index).includes(needed),
        `module ${name} needs ${needed.name} before it in the list`,
      )
  const changes = modules.flatMap((module) => module.changes ?? [])
  const fields = [
    ...modules.flatMap((module) => module.fields ?? []),
    ...changes.map((change) => change.announcement),
  ]
  const rpcs = [
    logRpcs,
    clusterRpcs,
    homeRpcs,
    stateRpcs,
    changes.map((change) => change.rpc),
    ...modules.map((module) => module.rpcs ?? []),
  ]
    .flat()
    .map((rpc: Rpc) => ({
      ...rpc,
      request: withFields(rpc.request, fields),
      response: withFields(rpc.response, fields),
    }))
  const topics = [clusterTopics, ...modules.map((module) => module.topics ?? [])]
    .flat()
    .map((topic: Topic) => ({ ...topic, message: withFields(topic.message, fields) }))
  const commands = new CommandTable(
    [...clusterCommands, ...modules.flatMap((module) => module.commands ?? [])].map(
      (command: AnyCommand) => ({ ...command, body: withFields(command.body, fields) }),
    ),
    { featureLevel, oldestFeatureLevel },
    modules.flatMap((module) => module.observe?.bind(module) ?? []),
  )
  const layout = createLayout([coreStorage, ...modules])
  for (const [table, { columns }] of Object.entries(layout.columns))
    for (const { name, level } of columns)
      assert(level <= featureLevel, `the application has the feature level of ${table}.${name}`)
  return {
    modules,
    layout,
    commands,
    fields,
    events: modules.flatMap((module) => module.events ?? []),
    rpcs: indexBy(rpcs, 'kind'),
    topics: indexBy(topics, 'name'),
  }
}

function indexBy<Key extends string, Item extends Record<Key, string>>(items: readonly Item[], key: Key) {
  const index: Record<string, Item> = {}
  for (const item of items) {
    assert(!Object.hasOwn(index, item[key]), `the ${key} ${item[key]} is defined twice`)
    index[item[key]] = item
  }
  return index
}

/**
 * Creates the services of all modules. Each module gets only the services of the modules that it needs.
 *
 * @throws InvariantError if two services have the same name, or one has the name of a part of the core.
 */
export function createServices({ modules }: Application, core: Core, ports: object): Services {
  const byModule = new Map<Module, Services>()
  const all: Record<string, object> = {}
  for (const module of modules) {
    const needed: unknown = Object.assign({}, ...(module.needs ?? []).map((other) => byModule.get(other)))
    const services = module.create(core, needed, ports)
    for (const name of Object.keys(services))
      assert(!(name in all || name in core), `module ${module.name} reuses the service name ${name}`)
    byModule.set(module, services)
    Object.assign(all, services)
  }
  return all
}
