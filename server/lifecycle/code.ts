/** Loads the code that the flags name: extensions and payment gateways. */

import { installExtension, type InstalledExtension } from '#http/ops/extensions/install.ts'
import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'
import { featureParts } from '#server/features.ts'
import type { GatewayFlags } from '#server/flags/gateway-flags.ts'
import { checkExtensionGateways, listBuiltInGateways } from '#server/payment-gateways/ports.ts'
import { loadStripeSdk } from '#server/payment-gateways/stripe.ts'
import { loadExtensions } from '#server/runtime/extension-loader.ts'

/** What a node loads before it starts. `gateways` are in the order in which the checkout offers them. */
export type Code = {
  readonly extensions: readonly InstalledExtension[]
  readonly gateways: readonly GatewayDefinition[]
}

/**
 * Loads the extensions in `files`, and the payment gateways.
 * @throws UsageError
 */
export async function loadCode(flags: GatewayFlags, files: readonly string[]): Promise<Code> {
  if (flags.stripeKeyFile !== null) await loadStripeSdk()
  const builtIn = listBuiltInGateways(flags)
  const extensions = await loadExtensions<InstalledExtension>(files, async (load, earlier) => {
    const extension = await installExtension(load, earlier, featureParts)
    checkExtensionGateways(extension, builtIn)
    return extension
  })
  return { extensions, gateways: [...builtIn, ...extensions.flatMap(({ gateways }) => gateways)] }
}
