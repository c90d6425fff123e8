import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer } from 'node:net'
import { userInfo } from 'node:os'
import { join } from 'node:path'
import { Host } from '#cli/host/host.ts'
import type { Machine } from '#cli/host/machine.ts'
import { receiveChange } from '#cli/host/receive.ts'
import type { Variables } from '#server/flags/command-line.ts'
import { soukCommand } from '#test/fixtures/bundle.ts'

/**
 * A host with one loopback address, whose node is a child process. `npm run test:production` uses real
 * systemd.
 */
export class LoopbackMachine implements Machine {
  readonly configDirectory: string
  readonly dataDirectory: string
  readonly configureSocket: string
  /** The same on all, as on hosts from one image. */
  readonly hostName = 'debian'
  /** None, as behind NAT. */
  readonly addresses = []
  readonly owner = userInfo()
  readonly resolve: Machine['resolve']
  findCname: Machine['findCname'] = async () => null
  readDelegation: Machine['readDelegation'] = async () => null
  readonly reports: string[] = []
  starts = 0
  /** The node exits at its start if it has this variable. */
  fatalVariable = ''
  /** Stands in for souk-configure.socket. */
  readonly #receiver = createServer((socket) => void receiveChange(socket, this.configureSocket, () => this))
  #startMs = 0
  #node: { readonly child: ChildProcess; readonly settings: Variables } | null = null
  #log = ''

  constructor(directory: string, resolve: Machine['resolve']) {
    this.configDirectory = join(directory, 'etc')
    this.dataDirectory = join(directory, 'data')
    this.configureSocket = join(directory, 'socket')
    this.resolve = resolve
    mkdirSync(directory)
    this.#receiver.listen(this.configureSocket)
  }

  /** Stops accepting changes from other hosts. */
  closeSocket(): void {
    this.#receiver.close()
  }

  readStartMs(): number {
    return this.#startMs
  }

  readLog(): string {
    return this.#log.slice(-2_000)
  }

  isClockSynchronized(): boolean {
    return true
  }

  readRunningSettings(): Variables | null {
    return this.#node?.settings ?? null
  }

  async control(action: 'start' | 'stop' | 'reload'): Promise<void> {
    if (this.#node === null) return action === 'start' ? this.#start() : undefined
    const { child } = this.#node
    if (action === 'reload') child.kill('SIGHUP')
    if (action === 'stop' && child.kill('SIGKILL')) await once(child, 'exit')
  }

  #start(): void {
    const { settings } = new Host(this)
    this.#startMs = Date.now() + 1
    const child = spawn(soukCommand, this.fatalVariable in settings ? ['start', '--fatal'] : ['start'], {
      env: { ...process.env, ...settings },
    })
    for (const output of [child.stdout, child.stderr])
      output.on('data', (text) => (this.#log += String(text)))
    child.on('exit', () => (this.#node = null))
    this.#node = { child, settings }
    this.starts += 1
  }

  findFailure(): string | null {
    return this.#node === null ? this.#log : null
  }

  async restart(): Promise<void> {
    await this.control('stop')
    this.#start()
  }

  report(line: string): void {
    this.reports.push(line)
  }
}
