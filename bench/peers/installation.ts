/** Installs a peer in a temporary directory, with a PostgreSQL of its own. Souk depends on neither. */

import { execFile, execFileSync, spawn, type SpawnOptions } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { chmodSync, chownSync, copyFileSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { HttpClient } from '#bench/http.ts'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'

const run = promisify(execFile)
const startTimeoutMs = 300_000

/** The password of a peer's administrator. */
export const password = randomUUID()

/** Returns the user who runs PostgreSQL, which refuses to run as root. */
function findPostgresUser(): { uid: number; gid: number } | undefined {
  const readId = (flag: string): number => Number(execFileSync('id', [flag, 'postgres']))
  return process.getuid?.() === 0 ? { uid: readId('-u'), gid: readId('-g') } : undefined
}

/** A peer's packages, its database, and its running processes. */
export class Installation {
  readonly http = new HttpClient()
  readonly pids: number[] = []
  readonly url: string
  readonly #cleanup: AsyncDisposableStack
  readonly #options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv }

  private constructor(cleanup: AsyncDisposableStack, cwd: string, port: number) {
    this.#cleanup = cleanup
    this.url = `http://127.0.0.1:${port}`
    const env = {
      ...process.env,
      NODE_ENV: 'production',
      PORT: String(port),
      PGHOST: '127.0.0.1',
      PGPORT: String(port + 1),
      PGUSER: 'postgres',
      ADMIN_PASSWORD: password,
      VENDURE_DISABLE_TELEMETRY: 'true',
      MEDUSA_DISABLE_TELEMETRY: 'true',
      MEDUSA_FF_CACHING: 'true',
      LOG_LEVEL: 'warn',
      XDG_CONFIG_HOME: cwd,
      // Souk's launcher gives its nodes the same limit, which saves memory.
      MALLOC_ARENA_MAX: '2',
    }
    this.#options = { cwd, env }
    cleanup.defer(() => this.http.disconnect())
  }

  /**
   * Installs `dependencies`, copies the file `config` of this folder next to them as `copy`, and starts an empty
   * database.
   * Disposing of `cleanup` stops and deletes all of it.
   */
  static async create(
    cleanup: AsyncDisposableStack,
    dependencies: object,
    config: string,
    copy = config,
  ): Promise<Installation> {
    const { path: cwd } = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'souk-peer-')))
    const { port } = cleanup.adopt(await claimBasePort(), ({ release }) => release())
    writeFileSync(join(cwd, 'package.json'), JSON.stringify({ private: true, dependencies }))
    copyFileSync(join(import.meta.dirname, config), join(cwd, copy))
    const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error']
    await run('npm', ['install', ...flags], { cwd })
    const installation = new Installation(cleanup, cwd, port)
    await installation.#startPostgres()
    return installation
  }

  /** Runs a script of Node.js to its end. */
  async run(...args: string[]): Promise<void> {
    await run(process.execPath, args, { ...this.#options, maxBuffer: 2 ** 26 })
  }

  /** Starts a script of Node.js, which then counts as a part of the shop. */
  start(...args: string[]): void {
    this.#spawn(process.execPath, args, 'SIGKILL')
  }

  /** Waits until the shop serves `/health`. */
  async waitUntilHealthy(): Promise<void> {
    const check = async () => (await this.http.send(this.url, '/health').catch(() => null))?.status === 200
    await until('the peer is healthy', check, startTimeoutMs)
  }

  /** Gives the database's planner the statistics that autovacuum would soon collect. */
  async analyze(): Promise<void> {
    await run(this.#findProgram('vacuumdb'), ['--analyze'], this.#options)
  }

  async #startPostgres(): Promise<void> {
    const data = join(this.#options.cwd, 'postgres')
    const user = findPostgresUser()
    chmodSync(this.#options.cwd, 0o711)
    mkdirSync(data, { mode: 0o700 })
    if (user !== undefined) chownSync(data, user.uid, user.gid)
    const init = [
      '--username=postgres',
      '--auth=trust',
      '--encoding=UTF8',
      '--locale=C.UTF-8',
      '--no-sync',
      data,
    ]
    await run(this.#findProgram('initdb'), init, { ...this.#options, ...user })
    const settings = [
      '--listen_addresses=127.0.0.1',
      '--unix_socket_directories=',
      '--log_min_messages=fatal',
    ]
    this.#spawn(this.#findProgram('postgres'), ['-D', data, ...settings], 'SIGQUIT', user)
    const check = () => run(this.#findProgram('pg_isready'), [], this.#options).catch(() => null)
    await until('PostgreSQL is ready', check)
  }

  #findProgram(name: string): string {
    return join(execFileSync('pg_config', ['--bindir'], { encoding: 'utf8' }).trim(), name)
  }

  #spawn(program: string, args: string[], stopSignal: NodeJS.Signals, options: SpawnOptions = {}): void {
    const child = spawn(program, args, { ...this.#options, ...options, stdio: ['ignore', 2, 2] })
    const exited = once(child, 'exit')
    this.pids.push(child.pid!)
    this.#cleanup.defer(async () => {
      child.kill(stopSignal)
      await exited
    })
  }
}
