/** Connects gateways to their secret files, the network and the clock. */

import { mapValues } from 'es-toolkit/object'
import { checkGateway, type CheckOptions, type CheckStep } from '#node/shop/payments/check.ts'
import type { GatewayDefinition, GatewayHost, GatewayRequest } from '#node/shop/payments/gateway.ts'
import { findDefinitionProblem, GuardedGateway, type GatewayEnvironment } from '#node/shop/payments/guard.ts'
import { getFailure, type GatewayPort } from '#node/shop/payments/port.ts'
import { readFlagFile, UsageError } from '#server/flags/command-line.ts'
import type { GatewayFlags } from '#server/flags/gateway-flags.ts'
import { systemClock } from '#server/runtime/system.ts'
import { initialCurrency } from '#util/currencies.ts'
import { readAtMost } from '#util/streams.ts'
import { definePayPal } from './paypal.ts'
import { defineStripe, toServerConfig } from './stripe.ts'

/** The secrets of each gateway, by its id. */
export type GatewaySecrets = ReadonlyMap<string, GatewayHost['secrets']>

/**
 * The timeout of a request to a payment provider. A provider normally responds within a second, and a shopper
 * may be waiting.
 */
const fetchTimeoutMs = 6_000
const responseSizeBytesMax = 4_000_000

/** Returns the definitions of Stripe and PayPal, as far as the flags enable them. */
export function listBuiltInGateways(flags: GatewayFlags): GatewayDefinition[] {
  const { stripeKeyFile: key, stripeWebhookSecretFile: webhook, paypalCredentialsFile: credentials } = flags
  const webhookFile = webhook && { 'stripe-webhook-secret-file': webhook }
  const server = toServerConfig(flags.stripeApiUrl)
  return [
    key ? defineStripe({ 'stripe-key-file': key, ...webhookFile }, server) : null,
    credentials ? definePayPal(credentials, flags.paypalApiUrl) : null,
  ].filter((gateway) => gateway !== null)
}

async function fetchBounded(url: string, { method = 'GET', headers = {}, body }: GatewayRequest) {
  const signal = AbortSignal.timeout(fetchTimeoutMs)
  const response = await fetch(url, { method, headers, body: body ?? null, redirect: 'manual', signal })
  const bytes = await readAtMost(response.body ?? [], responseSizeBytesMax)
  if (bytes === null) throw new Error('the response is too large')
  return { status: response.status, text: bytes.toString() }
}

/**
 * Returns what each gateway needs to run: its definition, secrets, webhook URL and HTTP client. `readSecrets`
 * returns the current result of `readGatewaySecrets`.
 */
export function createGatewayPorts(
  definitions: readonly GatewayDefinition[],
  readSecrets: () => GatewaySecrets,
  publicUrl: string | null,
): GatewayPort[] {
  const isPublic = publicUrl?.startsWith('https:') === true
  return definitions.map((definition) => ({
    definition,
    secrets: () => readSecrets().get(definition.id)!,
    webhookUrl: isPublic ? `${publicUrl}/api/gateways/${definition.id}/webhook` : null,
    publicUrl,
    fetch: fetchBounded,
  }))
}

function createEnvironment(currencyCode: string | null): GatewayEnvironment {
  return { clock: systemClock(), nowMs: () => Date.now(), currency: initialCurrency(currencyCode) }
}

function readFiles({ id, secretFiles = {} }: GatewayDefinition): GatewayHost['secrets'] {
  return mapValues(secretFiles, (path, name) => readFlagFile(path, `gateway ${id}, ${name}`).trim())
}

/**
 * Reads the secrets of gateways, and checks that each gateway can be created with them. It makes no request.
 * @throws UsageError, which never quotes a secret
 */
export function readGatewaySecrets(definitions: readonly GatewayDefinition[]): GatewaySecrets {
  const problem = findDefinitionProblem(definitions)
  if (problem !== null) throw new UsageError(problem)
  const secrets = new Map(definitions.map((definition) => [definition.id, readFiles(definition)]))
  for (const port of createGatewayPorts(definitions, () => secrets, null)) {
    const { creationError: error } = new GuardedGateway(port, createEnvironment(null))
    // Ignore an error about the currency, because the shop's currency isn't known yet. The running node
    // reports a gateway that refuses it.
    if (error !== null && getFailure(error) !== 'currency')
      throw new UsageError(`gateway ${port.definition.id}: ${error.message}`)
  }
  return secrets
}

/**
 * Checks an extension's gateways: their definitions, that none has an id of `others`, and their secrets.
 * @throws UsageError with the extension's name
 */
export function checkExtensionGateways(
  { name, gateways }: { readonly name: string; readonly gateways: readonly GatewayDefinition[] },
  others: readonly GatewayDefinition[],
): void {
  try {
    const problem = findDefinitionProblem([...others, ...gateways])
    if (problem !== null) throw new UsageError(problem)
    readGatewaySecrets(gateways)
  } catch (cause) {
    if (!(cause instanceof UsageError)) throw cause
    throw new UsageError(`extension ${name}, ${cause.message}`, { cause })
  }
}

/**
 * Asks each provider whether it accepts its secrets and the currency. Returns a sentence for each failure.
 */
export async function listRefusals(
  ports: readonly GatewayPort[],
  currencyCode: string | null,
): Promise<string[]> {
  const refusals = ports.map((port) =>
    new GuardedGateway(port, createEnvironment(currencyCode)).verify().then(
      () => [],
      // Don't count a missing permission as a failure. Shoppers can still pay, and the running nodes report
      // it as a health issue.
      (error: Error) =>
        getFailure(error) === 'forbidden' ? [] : [`${port.definition.name}: ${error.message}`],
    ),
  )
  return (await Promise.all(refusals)).flat()
}

/** Runs a payment and a refund against a provider's sandbox. See `checkGateway`. */
export function checkSandbox(
  port: GatewayPort,
  currencyCode: string | null,
  options: Omit<CheckOptions, keyof GatewayEnvironment>,
): Promise<CheckStep[]> {
  return checkGateway(port, { ...createEnvironment(currencyCode), ...options })
}
