import type { Application } from '#node/core/application.ts'
import type { Combined } from '#node/core/module.ts'
import { ClusterNode } from '#node/core/node.ts'
import type { CoreOptions } from '#node/core/options.ts'
import { createApi, type NodeApi } from './api.ts'
import type { EssentialModules, ShopModules } from './modules.ts'
import { guardOutput } from './output.ts'

/** The configuration and the ports of the core and of `Modules`. */
export type NodeOptions<Modules extends ShopModules = EssentialModules> = CoreOptions &
  Combined<EssentialModules, 'ports'> &
  Combined<Modules, 'ports'>

/** A node that runs the shop, without its HTTP server. */
export class SoukNode<Modules extends ShopModules = ShopModules> extends ClusterNode<EssentialModules> {
  /** What the HTTP layer may call. */
  readonly api: NodeApi

  /** `application` comes from `defineShop`, and must be the one with which `options.stores` were opened. */
  constructor(application: Application<Modules>, options: NodeOptions<Modules>) {
    // Cast the application to the type of the essential modules. The optional modules still run, but the
    // types of `parts` and `api` leave them out.
    super(application as Application as Application<EssentialModules>, {
      ...options,
      ...guardOutput(options, () => this.parts.fence),
    })
    this.api = createApi(this)
  }
}
