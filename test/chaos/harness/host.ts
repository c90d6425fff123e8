/**
 * One node of a chaos run: its process, network address, disk and clock. Records every state change in the
 * history.
 */

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { canConnect } from '#server/hosts/enrollment.ts'
import { runtimeFlags } from '#server/runtime/runtime-flags.ts'
import type { NodeCondition } from '#test/chaos/history.ts'
import type { Recorder } from '#test/chaos/recorder.ts'
import { sendRequest } from '#test/chaos/workload/http.ts'
import {
  clockEnvironment,
  command,
  fsyncArguments,
  priorityArguments,
  priorityRuntimeFlags,
  resizeDisk,
} from './abilities.ts'
import type { NodeAddress } from './network.ts'
import { UnsyncedWrites } from './power.ts'
import { TimeoutError } from './timeout.ts'

/** Generous for a busy machine. A node is usually ready within two seconds. */
const readyTimeoutMs = 60_000
const readyPollMs = 100
/** Longer than the 25 s after which a node aborts its graceful stop. */
const stopTimeoutMs = 30_000
/** Under load every node writes at least once a second, so it soon hits a failing disk. */
const failTimeoutMs = 20_000
/** The size of a small disk (tmpfs). */
const diskSizeBytes = 256 * 1024 * 1024
const pageBytes = 4_096
/** Shrinking the tmpfs races with the node's writes, so it takes several attempts. */
const fillAttemptsMax = 20
/** Short, so that orders often get a 202. */
const orderWaitMs = 1_000
const logTailLines = 30

/** Returns the entry point of `souk`: SOUK_ENTRY, as for the launcher, or else the sources. */
export function findEntry(): string {
  return process.env['SOUK_ENTRY'] ?? fileURLToPath(new URL('../../../cli/main.ts', import.meta.url))
}

export type HostOptions = {
  readonly name: string
  readonly spot: NodeAddress
  readonly directory: string
  readonly secretFile: string
  readonly adminTokenFile: string
  readonly recorder: Pick<Recorder, 'add' | 'nowMs'>
  /** Further environment variables of the node. */
  readonly environment: NodeJS.ProcessEnv
  /** The IP address of the test process, whose X-Forwarded-For the node trusts. */
  readonly clients: string
  readonly hasSmallDisk: boolean
  readonly hasOwnClock: boolean
  /** The path of the library that power cuts need, or null if the run has no power cuts. */
  readonly undoLibrary: string | null
  /**
   * Whether the main thread gets real-time priority once clients can connect to the node. Until then it
   * takes two cores for seconds, at any pace of the clients. On hosts of their own, the others would not
   * notice that.
   */
  readonly hasPriority: boolean
}

export class Host {
  readonly name: string
  readonly url: string
  readonly #options: HostOptions
  readonly #unsyncedWrites: UnsyncedWrites | null
  #child: ChildProcess | null = null
  #exited: Promise<unknown> = Promise.resolve()
  #isEnding = false
  #strace: ChildProcess | null = null
  condition: NodeCondition = 'dead'

  constructor(options: HostOptions) {
    this.#options = options
    this.name = options.name
    this.url = `http://${options.spot.host}:${options.spot.httpPort}`
    const { undoLibrary } = options
    this.#unsyncedWrites = undoLibrary === null ? null : new UnsyncedWrites(undoLibrary, this.dataDirectory)
  }

  get p2p(): string {
    return `${this.#options.spot.host}:${this.#options.spot.p2pPort}`
  }

  get dataDirectory(): string {
    return join(this.#options.directory, this.name)
  }

  get backupDirectory(): string {
    return join(this.#options.directory, 'backups')
  }

  get logFile(): string {
    return join(this.#options.directory, `${this.name}.log`)
  }

  get hasSmallDisk(): boolean {
    return this.#options.hasSmallDisk
  }

  get hasOwnClock(): boolean {
    return this.#options.hasOwnClock
  }

  get pid(): number | null {
    return this.#child?.pid ?? null
  }

  set(condition: NodeCondition): void {
    this.condition = condition
    const { recorder } = this.#options
    recorder.add({ type: 'node', node: this.name, condition, atMs: recorder.nowMs() })
  }

  /** Creates the data directory, on its own tmpfs if the host has a small disk. */
  async format(): Promise<void> {
    mkdirSync(this.dataDirectory, { mode: 0o700, recursive: true })
    if (!this.hasSmallDisk) return
    await command('mount', '-t', 'tmpfs', '-o', `size=${diskSizeBytes},mode=700`, 'tmpfs', this.dataDirectory)
  }

  /** Spawns the node. `join` has the p2p addresses of all nodes. */
  async launch(join: readonly string[]): Promise<void> {
    const { spot, secretFile, adminTokenFile, environment, clients, hasOwnClock } = this.#options
    const http = `${spot.host}:${spot.httpPort}`
    const flags = ['--name', this.name, '--data', this.dataDirectory, '--http', http, '--p2p', this.p2p]
    flags.push('--secret-file', secretFile, '--admin-token-file', adminTokenFile)
    flags.push('--order-wait', `${orderWaitMs}ms`, '--stop-delay', '500ms', '--webhooks-to-private-addresses')
    // Most clients share one IP address, and exceed the rate limits.
    flags.push('--shoppers-per-address', '1000000', '--disable-budgets', '--trusted-proxy', clients)
    flags.push('--backup-every', '1h', '--backup-to', this.backupDirectory)
    flags.push('--join', join.join(','), '--expect', String(join.length))
    const [program = '', ...args] = [
      ...spot.prefix,
      process.execPath,
      ...runtimeFlags,
      ...(this.#options.hasPriority ? priorityRuntimeFlags : []),
      findEntry(),
      'start',
      ...flags,
    ]
    this.set('starting')
    this.#isEnding = false
    const log = openSync(this.logFile, 'a', 0o600)
    if (hasOwnClock && !existsSync(this.#clockFile)) writeFileSync(this.#clockFile, '+0s\n')
    const clock = existsSync(this.#clockFile) ? clockEnvironment(this.#clockFile) : {}
    const variables = { ...process.env, ...environment, ...clock }
    const env = this.#unsyncedWrites?.track(variables) ?? variables
    // Linux can share the cores fairly between sessions (sched(7), "autogroup"). With one for each node, a
    // starting node's threads don't starve the other nodes, even without real-time priority.
    const child = spawn(program, args, { stdio: ['ignore', log, log], env, detached: true })
    closeSync(log)
    this.#child = child
    this.#exited = once(child, 'exit').then((end) => {
      const [code, signal] = end as [number | null, string | null]
      this.#ended(code, signal)
    })
    await once(child, 'spawn')
  }

  #ended(code: number | null, signal: string | null): void {
    const { recorder } = this.#options
    const expected = this.#isEnding
    recorder.add({ type: 'exit', node: this.name, code, signal, expected, atMs: recorder.nowMs() })
    this.#child = null
    if (!expected) this.set('dead')
  }

  /** Waits until the node is ready, and marks it live. Throws if it exits or times out. */
  async ready(): Promise<void> {
    const deadlineMs = performance.now() + readyTimeoutMs
    // The kernel accepts a connection even while the node gets no core, and so could not respond.
    await this.#waitUntil(deadlineMs, () => canConnect(new URL(this.url).host))
    if (this.#options.hasPriority) await command('chrt', ...priorityArguments, '--pid', '1', String(this.pid))
    await this.#waitUntil(
      deadlineMs,
      async () => (await sendRequest(`${this.url}/readyz`, {})).status === 200,
    )
    this.set('live')
  }

  async #waitUntil(deadlineMs: number, isReached: () => Promise<boolean>): Promise<void> {
    while (!(await isReached())) {
      if (this.#child === null) throw new Error(`${this.name} ended while starting:\n${this.logTail()}`)
      if (performance.now() > deadlineMs)
        throw new TimeoutError(`${this.name} does not become ready:\n${this.logTail()}`)
      await sleep(readyPollMs)
    }
  }

  async kill(): Promise<void> {
    this.#isEnding = true
    this.set('dead')
    this.#child?.kill('SIGKILL')
    await this.#exited
  }

  /**
   * Kills the node, and undoes the writes that it has not synced. See {@link UnsyncedWrites.lose} for
   * `countKept`.
   */
  async cutPower(countKept?: (count: number) => number): Promise<void> {
    if (this.#unsyncedWrites === null) throw new Error(`the writes of ${this.name} are not tracked`)
    await this.kill()
    this.#unsyncedWrites.lose(countKept)
  }

  /** Sends SIGTERM. Throws unless the node exits with 0 in time. */
  async stop(): Promise<void> {
    const child = this.#child
    if (child === null) return
    this.#isEnding = true
    this.set('stopping')
    child.kill('SIGTERM')
    const isOver = await Promise.race([this.#exited.then(() => true), sleep(stopTimeoutMs, false)])
    if (!isOver) {
      await this.kill()
      throw new TimeoutError(`${this.name} did not end ${stopTimeoutMs / 1_000} s after SIGTERM`)
    }
    this.set('dead')
    if (child.exitCode !== 0)
      throw new Error(`${this.name} stopped with ${child.exitCode}:\n${this.logTail()}`)
  }

  /** Deletes the data directory, and with it the node's identity. */
  async wipe(condition: 'wiped' | 'removed'): Promise<void> {
    this.set(condition)
    if (this.hasSmallDisk && existsSync(this.dataDirectory)) await command('umount', this.dataDirectory)
    rmSync(this.dataDirectory, { recursive: true, force: true })
    this.#unsyncedWrites?.forget()
  }

  pause(): void {
    this.set('paused')
    this.#child?.kill('SIGSTOP')
  }

  /** Sends SIGCONT, and marks the node live once it responds. */
  async resume(): Promise<void> {
    this.#child?.kill('SIGCONT')
    await this.ready()
  }

  /** Shrinks the disk so that further writes fail. */
  async fillDisk(): Promise<void> {
    this.set('full')
    for (let attempt = 1; ; attempt += 1) {
      const used = Number(
        (await command('df', '--output=used', '-B1', this.dataDirectory)).trim().split('\n')[1],
      )
      const pages = Math.ceil(used / pageBytes) + 1
      try {
        await resizeDisk(this.dataDirectory, pages * pageBytes)
        return
      } catch (error) {
        // The node wrote in the meantime, and a tmpfs cannot shrink below its contents.
        if (attempt === fillAttemptsMax) throw error
      }
    }
  }

  async emptyDisk(): Promise<void> {
    await resizeDisk(this.dataDirectory, diskSizeBytes)
  }

  /** Makes every further fsync fail. The node must then exit. */
  async failFsync(): Promise<void> {
    const pid = this.#child?.pid
    if (pid === undefined) return
    this.#isEnding = true
    this.set('failing')
    const strace = spawn('strace', fsyncArguments(pid), { stdio: 'ignore' })
    this.#strace = strace
    const isOver = await Promise.race([this.#exited.then(() => true), sleep(failTimeoutMs, false)])
    strace.kill('SIGTERM')
    this.#strace = null
    if (!isOver) {
      await this.kill()
      throw new Error(`${this.name} keeps running although no fsync succeeds`)
    }
    this.set('dead')
  }

  /** Deletes the databases under the running node. Resolves when `/healthz` says that it has rescued them. */
  async deleteFiles(): Promise<void> {
    this.set('failing')
    for (const name of readdirSync(this.dataDirectory))
      if (/\.db(-wal|-shm)?$/.test(name)) rmSync(join(this.dataDirectory, name), { force: true })
    const deadlineMs = performance.now() + failTimeoutMs
    while ((await sendRequest(`${this.url}/healthz`, {})).status !== 503) {
      if (performance.now() > deadlineMs)
        throw new Error(`${this.name} keeps running although its files are deleted`)
      await sleep(readyPollMs)
    }
  }

  get #clockFile(): string {
    return join(this.#options.directory, `${this.name}.clock`)
  }

  /** Sets the offset of the node's wall clock. Without `hasOwnClock`, it applies from the next start. */
  setClock(offsetMs: number): void {
    const { recorder } = this.#options
    const seconds = Math.round(offsetMs / 1_000)
    writeFileSync(this.#clockFile, `${seconds < 0 ? '' : '+'}${seconds}s\n`)
    recorder.add({ type: 'clock', node: this.name, offsetMs, atMs: recorder.nowMs() })
  }

  /** Kills everything without recording it, to clean up after a failed run. */
  abandon(): void {
    this.#isEnding = true
    this.#strace?.kill('SIGKILL')
    this.#child?.kill('SIGKILL')
  }

  async abandoned(): Promise<void> {
    this.abandon()
    await this.#exited
    if (this.hasSmallDisk && existsSync(this.dataDirectory)) {
      const mounts = readFileSync('/proc/mounts', 'utf8')
      if (mounts.includes(` ${this.dataDirectory} `)) await command('umount', this.dataDirectory)
    }
  }

  logTail(): string {
    if (!existsSync(this.logFile)) return ''
    return readFileSync(this.logFile, 'utf8').trimEnd().split('\n').slice(-logTailLines).join('\n')
  }
}
