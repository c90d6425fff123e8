import { createApi, type NodeApi } from './api.ts'
import type { Combined } from './core/module.ts'
import { ClusterNode } from './core/node.ts'
import type { CoreOptions } from './core/options.ts'
import { application } from './modules.ts'
import { guardOutput } from './output.ts'

type Modules = typeof application.modules

/** The configuration and the ports of the core and of all modules. */
export type NodeOptions = CoreOptions & Combined<Modules, 'ports'>

/** A node that runs the shop, without its HTTP server. */
export class SoukNode extends ClusterNode<Modules> {
  /** What the HTTP layer may call. */
  readonly api: NodeApi

  constructor(options: NodeOptions) {
    super(application, { ...options, ...guardOutput(options, () => this.parts.fence) })
    this.api = createApi(this)
  }
}
