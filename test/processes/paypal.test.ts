/**
 * Tests the PayPal gateway with the real `fetch` and a real credentials file, against a fake PayPal server.
 */

import { readFileSync, writeFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { parseCommandLine } from '#server/flags/command-line.ts'
import { gatewayFlags } from '#server/flags/gateway-flags.ts'
import {
  createGatewayPorts,
  listBuiltInGateways,
  listRefusals,
  readGatewaySecrets,
} from '#server/payment-gateways/ports.ts'
import { PayPalServer } from '#test/fixtures/paypal/server.ts'
import { temporaryDirectory } from '#test/fixtures/stores.ts'
import { runProgram } from '#test/harness/run-program.ts'
import { root } from '#test/repository/sources.ts'

async function start() {
  const server = await new PayPalServer().start()
  onTestFinished(() => server.close())
  return { server, env: server.writeEnvironment(temporaryDirectory()) }
}

test('`souk payments check` reports each step of a payment and a refund', async () => {
  const { server, env } = await start()
  const { account } = server
  account.intercept = ({ method }) => {
    if (method === 'GET') account.approve(account.orders[0]!.id)
    return undefined
  }
  const { stdout } = await runProgram(`${root}/scripts/souk`, ['payments', 'check'], {
    env: { ...process.env, ...env },
  })
  expect(stdout).toMatch(/checkoutnow[^]*ok +capture: paid[^]*ok +refund half[^]*All steps passed/)
  expect(account.orders).toMatchObject([{ refunds: [{ amount: { value: '10.00' } }] }])
})

test('the check of the PayPal setup explains a malformed credentials file, wrong credentials and an unsupported currency', async () => {
  const { server, env } = await start()
  const { flags } = parseCommandLine({ flags: gatewayFlags, operands: [] }, [], env)
  const check = async (currency: string) => {
    const gateways = listBuiltInGateways(flags)
    const secrets = readGatewaySecrets(gateways)
    return await listRefusals(
      createGatewayPorts(gateways, () => secrets, null),
      currency,
    )
  }
  expect(await check('EUR')).toEqual([])
  expect((await check('ISK')).join()).toContain('PayPal does not take ISK')
  server.account.secret = 'another-secret'
  expect(await check('EUR')).toEqual([
    'PayPal: the client ID or the secret is wrong, or they are not for mode=sandbox',
  ])
  const path = flags.paypalCredentialsFile!
  writeFileSync(path, readFileSync(path, 'utf8').replace('mode=sandbox', ''))
  await expect(check('EUR')).rejects.toThrow('--paypal-credentials-file: write mode=sandbox or mode=live')
})
