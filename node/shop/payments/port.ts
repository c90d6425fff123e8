/** The dependencies that the server process injects into the payments module, and the errors of gateways. */

import { SoukError, isSoukError } from '#util/errors.ts'
import type { GatewayDefinition, GatewayHost, GatewayRequest } from './gateway.ts'
import { failureSchema, type Failure } from './payment.ts'

/** A gateway's definition, together with its secrets, its URLs and its HTTP client. */
export type GatewayPort = {
  readonly definition: GatewayDefinition
  /** Returns the same object until the secrets are reloaded. */
  readonly secrets: () => GatewayHost['secrets']
  readonly webhookUrl: string | null
  /** The value of `--public-url`, if the node has one. */
  readonly publicUrl?: string | null
  /** Sends a request, in bounded time and memory. */
  readonly fetch: (url: string, request: GatewayRequest) => Promise<{ status: number; text: string }>
}

/** What the process injects into the payments module. */
export type PaymentPorts = {
  /** The gateways, in the sequence in which the checkout offers them. */
  readonly gatewayPorts?: readonly GatewayPort[]
}

/** Creates the error of a gateway. `message` must hold no secret. */
export function gatewayError(failure: Failure, message: string): SoukError {
  if (['unreachable', 'server-error', 'rate-limited', 'defect'].includes(failure))
    return new SoukError('overloaded', message, { failure }, { retryAfterSeconds: 5 })
  return new SoukError(failure === 'signature' ? 'invalid-request' : 'conflict', message, { failure })
}

/** Returns the kind of a `gatewayError`, or null for any other error. */
export function getFailure(error: unknown): Failure | null {
  return isSoukError(error) ? (failureSchema.safeParse(error.data['failure']).data ?? null) : null
}
