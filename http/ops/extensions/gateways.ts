/**
 * Runs an extension's payment gateways in the extension's scope (see scope.ts), so that their errors are
 * attributed to it.
 */

import type { GatewayDefinition, GatewayHost, PaymentGateway } from '#node/shop/payments/gateway.ts'
import { runInScope, runOutsideScope, type Scope } from './scope.ts'

/**
 * Wraps a gateway so that each method runs in `scope`. The proxy's target is an empty object and not the
 * gateway itself, which may be frozen or have private fields.
 */
function toScoped(scope: Scope, gateway: PaymentGateway): PaymentGateway {
  const get = (_empty: object, name: string | symbol): unknown => {
    const value: unknown = Reflect.get(gateway, name)
    if (typeof value !== 'function') return value
    return (...args: unknown[]) => runInScope(scope, () => Reflect.apply(value, gateway, args) as unknown)
  }
  return new Proxy({}, { get }) as PaymentGateway
}

/** Wraps an extension's gateway definition, so that the gateway's code runs in `scope`. */
export function scopeGateway(scope: Scope, definition: GatewayDefinition): GatewayDefinition {
  const create = (host: GatewayHost): PaymentGateway => {
    const fetch: GatewayHost['fetch'] = (...call) => runOutsideScope(() => host.fetch(...call))
    const gateway = runInScope(scope, () => definition.create({ ...host, fetch }))
    return toScoped(scope, gateway)
  }
  return { ...definition, create }
}
