import { assert } from '../util/errors.ts'
import type { Module, Services } from './module.ts'
import type { Core } from './wiring.ts'
import type { Fields } from './cluster/fields.ts'

/** The modules that a node runs, and everything that the core derives from them. */
export type Application<Modules extends readonly Module[] = readonly Module[]> = {
  /** In dependency order, which is also the order in which they are created and started. */
  readonly modules: Modules
  /** The fields that the modules add to messages of the core. */
  readonly fields: readonly Fields[]
}

/**
 * Combines modules into an application.
 *
 * @throws InvariantError if a module precedes one that it needs.
 */
export function defineApplication<const Modules extends readonly Module[]>(definition: {
  readonly modules: Modules
}): Application<Modules> {
  const { modules } = definition
  for (const [index, { name, needs = [] }] of modules.entries())
    for (const needed of needs)
      assert(
        modules.slice(0, index).includes(needed),
        `module ${name} needs ${needed.name} before it in the list`,
      )
  const fields = modules.flatMap((module) => module.fields ?? [])
  return { modules, fields }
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
