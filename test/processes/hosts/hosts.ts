/** Hosts for tests of `souk init`, `join`, `configure` and `token`, with real nodes and sockets. */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { fetchClusterStatus } from '#cli/client.ts'
import type { CliCommand } from '#cli/command.ts'
import { loadCommand, loadCommands } from '#cli/commands.ts'
import { configure } from '#cli/host/configure.ts'
import type { CheckName } from '#cli/host/flags.ts'
import { Host } from '#cli/host/host.ts'
import { init } from '#cli/host/init.ts'
import { join } from '#cli/host/join.ts'
import { parseCommandLine, type Variables } from '#server/flags/command-line.ts'
import { makeCertificate } from '#test/fixtures/certificate.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { linux, needs, program } from '#test/harness/requirements.ts'
import { LoopbackMachine } from './loopback-machine.ts'

const flags = {
  domain: 'shop.localhost',
  restore: null as string | null,
  to: null,
  cluster: null,
  allowIncomplete: false,
  force: false,
  takeOver: false,
  copy: false,
  recoveryFile: null as string | null,
  skipChecks: null as CheckName[] | null,
  wait: 90_000,
  yes: false,
  local: false,
  sync: false,
}

/** What a test with these hosts needs. */
export const requirements = needs(linux, program('openssl'))

/** Prepares three hosts without a shop. Their nodes are killed when the test finishes. */
export async function createHosts() {
  const directory = mkdtempSync(joinPath(tmpdir(), 'souk-hosts-'))
  const { port, release } = await claimBasePort()
  onTestFinished(() => release().then(() => rmSync(directory, { recursive: true })))
  const records = ['127.0.42.1', '127.0.42.2', '127.0.42.3']
  const { key, certificate } = makeCertificate(directory, flags.domain)
  const create = (address: string) => {
    const machine = new LoopbackMachine(joinPath(directory, address), async () => records)
    onTestFinished(() => machine.control('stop').then(() => machine.closeSocket()))
    const files = new Host(machine)
    const listen = Object.fromEntries(
      ['HTTP', 'HTTPS', 'HTTP_REDIRECT', 'P2P'].map((name, index) => [
        `SOUK_${name}`,
        `${address}:${port + index}`,
      ]),
    )
    const first = { ...listen, SOUK_TLS_CERT_FILE: certificate, SOUK_TLS_KEY_FILE: key }
    return {
      machine,
      files,
      init: async (more: Partial<typeof flags> = {}, variables: Variables = {}) => {
        const { json } = await init(machine, {
          flags: { ...flags, ...more },
          variables: { ...first, ...variables },
        })
        return (json as { joinToken: string }).joinToken
      },
      join: (token: string, variables: Variables = {}) =>
        join(machine, token, { flags, variables: { ...listen, ...variables } }),
      configure: (
        variables: Variables,
        more: Partial<typeof flags> = {},
        signal = new AbortController().signal,
      ) => configure(machine, { flags: { ...flags, ...more }, variables, signal }),
      souk: async (name: string, ...args: string[]) => {
        const command = (await loadCommand(name)) as CliCommand
        const variables = { ...files.settings, SOUK_URL: files.url }
        const call = parseCommandLine(command, args, variables)
        return (await command.run({ ...call, variables, commands: loadCommands }))?.text ?? ''
      },
      loseDisk: async () => {
        await machine.control('stop')
        rmSync(machine.dataDirectory, { recursive: true })
      },
    }
  }
  return {
    directory,
    port,
    records,
    a: create('127.0.42.1'),
    b: create('127.0.42.2'),
    c: create('127.0.42.3'),
  }
}

/** Starts a shop on three hosts, and waits until the shop has no troubles. */
export async function createShop() {
  const hosts = await createHosts()
  const { a, b, c } = hosts
  const token = await a.init()
  await Promise.all([b.join(token), c.join(token)])
  const read = (name: string) => [a, b, c].map(({ files }) => files.readFile(name))
  const write = (name: string, text: string): string => {
    writeFileSync(joinPath(hosts.directory, name), text)
    return joinPath(hosts.directory, name)
  }
  const waitForTroubles = (...sentences: string[]) =>
    expect
      .poll(async () => (await fetchClusterStatus(a.files.url))?.condition.troubles, { timeout: 30_000 })
      .toMatchObject(sentences.map((sentence) => ({ sentence })))
  await waitForTroubles()
  return { ...hosts, read, write, waitForTroubles }
}
