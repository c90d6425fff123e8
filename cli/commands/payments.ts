import { z } from 'zod'
import { waitFlag } from '#cli/client.ts'
import { defineCommand } from '#cli/command.ts'
import { print, printError } from '#cli/terminal.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { nodeFlags } from '#server/flags/flags.ts'
import { checkGatewayFlags, gatewayFlags } from '#server/flags/gateway-flags.ts'

/** `souk payments check`: runs a payment and a refund against a provider's sandbox. */
export const command = defineCommand({
  summary: 'run a payment and a refund against a provider’s sandbox',
  details:
    'It needs no node, and changes no shop. Give it the provider’s test keys: it refuses live ones.\n' +
    'It prints a link, where you pay as a test buyer. It exits with 1 if a step fails.',
  examples: [
    'souk payments check --paypal-credentials-file paypal-sandbox --currency EUR',
    'souk payments check stripe --stripe-key-file stripe-test-key',
    'souk payments check --extension mollie.ts --currency EUR',
  ],
  operands: ['check', '[GATEWAY]'],
  flags: {
    ...gatewayFlags,
    extension: { ...nodeFlags.extension, help: 'a .ts or .js module that has a gateway' },
    currency: { ...nodeFlags.currency, help: 'the shop’s currency (default USD)' },
    amount: {
      value: 'N',
      help: 'the payment in minor units, such as cents; half of it is refunded',
      schema: z
        .string()
        .regex(/^[1-9]\d{0,11}$/, 'a whole number')
        .transform(Number),
      fallback: '2000',
    },
    wait: waitFlag('wait up to TIME for you to pay'),
    json: { help: 'print JSON' },
  },
  async run({ flags, operands: [action, wanted] }) {
    if (action !== 'check') throw new UsageError(`unknown action ${action}; the only action is check`)
    checkGatewayFlags(flags)
    const { checkSandbox, openGateways } = await import('#server/offline.ts')
    const files = flags.extension?.split(',') ?? []
    const ports = (await openGateways(flags, files)).filter(({ definition: { id } }) => id === (wanted ?? id))
    if (ports.length === 0)
      throw new UsageError(`${wanted ?? 'a gateway'} is not configured; give the flag with its test keys`)
    const report = flags.json ? printError : print
    const gateways = []
    for (const port of ports) {
      report(`Checking ${port.definition.name}.`)
      const steps = await checkSandbox(port, flags.currency, {
        amount: flags.amount,
        waitMs: flags.wait,
        onPage: (url) => report(`  Open this page, and pay as a test buyer: ${url}`),
        onStep: ({ step, isPassed, detail }) =>
          report(`  ${isPassed ? 'ok    ' : 'FAILED'} ${step}: ${detail}`),
      })
      gateways.push({ gateway: port.definition.id, steps })
    }
    const isPassed = gateways.every(({ steps }) => steps.every((step) => step.isPassed))
    const text = isPassed ? 'All steps passed. Webhooks were not checked.' : 'A step failed.'
    return { json: { isPassed, gateways }, text, exitCode: Number(!isPassed) }
  },
})
