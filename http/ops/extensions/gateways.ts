/** Runs an extension's gateways in its scope. */

import type { GatewayDefinition, GatewayHost, PaymentGateway } from '#node/shop/payments/gateway.ts'
import { runInScope, runOutsideScope, type Scope } from './scope.ts'

/** A gateway may be frozen, or have private fields, so the proxy only reads from it. */
function toScoped(scope: Scope, gateway: PaymentGateway): PaymentGateway {
  const get = (_empty: object, name: string | symbol): unknown => {
    const value: unknown = Reflect.get(gateway, name)
    if (typeof value !== 'function') return value
    return (...args: unknown[]) => runInScope(scope, () => Reflect.apply(value, gateway, args) as unknown)
  }
  return new Proxy({}, { get }) as PaymentGateway
}

/** Returns a definition whose code runs in `scope`. */
export function scopeGateway(scope: Scope, definition: GatewayDefinition): GatewayDefinition {
  const create = (host: GatewayHost): PaymentGateway => {
    const fetch: GatewayHost['fetch'] = (...call) => runOutsideScope(() => host.fetch(...call))
    const gateway = runInScope(scope, () => definition.create({ ...host, fetch }))
    return toScoped(scope, gateway)
  }
  return { ...definition, create }
}
