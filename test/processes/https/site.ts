/** A domain whose hosts are real nodes at 127.0.0.1, 127.0.0.2, …, all with the same ports. */

import { spawn, type ChildProcess } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { onTestFailed, onTestFinished } from 'vitest'
import { fetchClusterStatus } from '#cli/client.ts'
import { soukCommand } from '#test/fixtures/bundle.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { runProgram } from '#test/harness/run-program.ts'

/** Returns a line of a cluster secret file. */
export function createSecret(id: string): string {
  return `${id}:${randomBytes(32).toString('base64')}\n`
}

/** One host of a site. */
export class SiteHost {
  readonly address: string
  readonly directory: string
  readonly #port: number
  readonly #env: NodeJS.ProcessEnv
  #child: ChildProcess | null = null
  #exited: Promise<unknown[]> = Promise.resolve([])
  log = ''

  constructor(address: string, port: number, directory: string, env: NodeJS.ProcessEnv) {
    this.address = address
    this.directory = join(directory, address)
    this.#port = port
    this.#env = env
    mkdirSync(this.directory)
  }

  start(...flags: string[]): void {
    const ports = ['https', 'http-redirect', 'http', 'p2p'].map(
      (flag, at) => `--${flag}=${this.address}:${this.#port + at}`,
    )
    const own = [
      '--name',
      `n${this.address.at(-1)}`,
      '--data',
      'data',
      '--secret-file',
      'secret',
      '--stop-delay',
      '1s',
    ]
    const child = spawn(soukCommand, ['start', ...own, ...ports, ...flags], {
      cwd: this.directory,
      env: this.#env,
    })
    for (const output of [child.stdout, child.stderr]) output.on('data', (chunk) => (this.log += chunk))
    this.#child = child
    this.#exited = once(child, 'close')
  }

  /** Sends a signal, if one is given, and returns the exit code. */
  async exit(signal?: NodeJS.Signals): Promise<unknown> {
    if (signal !== undefined) this.#child?.kill(signal)
    return (await this.#exited)[0]
  }

  reload(): void {
    this.#child?.kill('SIGHUP')
  }

  setSecret(text: string): void {
    writeFileSync(join(this.directory, 'secret'), text)
    this.reload()
  }

  async status() {
    return await fetchClusterStatus(`http://${this.address}:${this.#port + 2}`)
  }
}

/** Prepares the hosts without starting them. They are killed when the test finishes. */
export async function createSite(domain: string, count: number) {
  const { port, release } = await claimBasePort()
  const directory = mkdtempSync(join(tmpdir(), 'souk-https-'))
  const addresses = Array.from({ length: count }, (_, index) => `127.0.0.${index + 1}`)
  const url = `https://${domain}:${port}`
  const secret = createSecret('k1')
  writeFileSync(join(directory, 'token'), randomBytes(16).toString('hex'))
  const env: NodeJS.ProcessEnv = {
    ...process.env,
    NODE_OPTIONS: `--import=${new URL('./dns-preload.ts', import.meta.url).href}`,
    TEST_ADDRESSES: addresses.join(),
    SOUK_PUBLIC_URL: url,
    SOUK_ADMIN_TOKEN_FILE: join(directory, 'token'),
    SOUK_DISABLE_BUDGETS: 'true',
  }
  const hosts = addresses.map((address) => new SiteHost(address, port, directory, env))
  for (const host of hosts) host.setSecret(secret)
  onTestFailed(() => console.error(hosts.map(({ log }) => log.slice(-4_000)).join('\n')))
  onTestFinished(async () => {
    await Promise.all([release(), ...hosts.map((host) => host.exit('SIGKILL'))])
    rmSync(directory, { recursive: true })
  })
  return {
    hosts,
    addresses,
    directory,
    env,
    secret,
    port,
    name: new URL(url).hostname,
    redirectPort: port + 1,
    joinFlag: `--join=127.0.0.1:${port + 3}`,
    /** Runs a command of `souk` against the domain. */
    souk: (...args: string[]) => runProgram(soukCommand, [...args, '--url', url], { env, cwd: directory }),
  }
}
