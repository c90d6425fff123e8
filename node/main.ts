/** One node: flags → wiring → listen. Knows every room of a node. */
import { readFileSync } from 'node:fs'
import { performance } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { isatty } from 'node:tty'
import type { HttpServer } from '../http/server.ts'
import { createHttp } from '../http/app.ts'
import type { HttpDoor } from '../http/app.ts'
import type { Brand } from '../http/brand/brand.ts'
import { readTheme } from '../http/brand/theme.ts'
import { PasswordLinks } from '../http/accounts/password-links.ts'
import { eventDocumentOf } from '../http/feed/document.ts'
import { isSessionToken } from '../http/guard/tokens.ts'
import { currentTrace } from '../http/kit/trace.ts'
import type { Clock } from './kit/clock.ts'
import { checkCurrencyFlag } from './kit/currencies.ts'
import { every } from './kit/waits.ts'
import { isFault } from './kit/faults.ts'
import type { ScheduleSettings } from './backup/schedule.ts'
import { BackupDirectory } from './process/backup-directory.ts'
import { UsageError } from './process/command-line.ts'
import type { NodeFlags } from './process/flags.ts'
import { Keyring } from './process/keyring.ts'
import { lifeId } from './kit/ids.ts'
import { isSignedBy, signAs } from './network/identity.ts'
import { Names, formatAddress } from './network/address.ts'
import type { Address } from './network/address.ts'
import { findListenHosts } from './network/listen.ts'
import { createIdentity, createTransport } from './network/transport.ts'
import { createReplica } from './node.ts'
import type { ReplicaNode } from './node.ts'
import type { ReplicaOptions } from './options.ts'
import { collectAtRest, processHeap } from './process/memory.ts'
import { createUrlCheck, outgoingPosts } from './process/outgoing.ts'
import { PictureDirectory, picturesOf } from './process/picture-directory.ts'
import { runRecovery } from './process/recover.ts'
import { runRestore } from './process/restore.ts'
import { StorageGuard } from './process/storage-guard.ts'
import { openStores } from './state/databases.ts'
import type { OpenedStores } from './state/databases.ts'
import { openForRecovery } from './state/recovery.ts'
import {
  diskSpaceOf,
  systemClock,
  systemLogger,
  systemPasswordHasher,
  systemRandom,
} from './process/system.ts'
import { logLevels } from './kit/log-level.ts'
import type { LogLevel, ProcessLog } from './kit/log-level.ts'

const exitFailed = 1
/** A clean stop that takes longer, beside --stop-delay, is cut off: systemd and Kubernetes kill after 30 s. */
const stopTimeoutMs = 20_000
/** Shorter tokens can be guessed. */
const adminTokenLengthMin = 16
/** How often the share of time this process is busy is measured. */
const loadIntervalMs = 1_000

const version = (
  JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
).version

/** The message names the file, never its contents. */
function readFile(path: string, flag: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    throw new UsageError(
      `--${flag}: ${path} can't be read (${(error as NodeJS.ErrnoException).code ?? 'unknown error'})`,
    )
  }
}

function readAdminToken(path: string): string {
  const token = readFile(path, 'admin-token-file').trim()
  if (token.length < adminTokenLengthMin) {
    throw new UsageError(`--admin-token-file: ${path} holds fewer than ${adminTokenLengthMin} characters`)
  }
  if (isSessionToken(token))
    throw new UsageError(`--admin-token-file: ${path} looks like the token of a session`)
  return token
}

function readLogLevel(path: string): LogLevel {
  const text = readFile(path, 'log-level-file').trim()
  const level = logLevels.find((known) => known === text)
  if (level === undefined)
    throw new UsageError(`--log-level-file: ${path} holds none of ${logLevels.join(', ')}`)
  return level
}

function themeIn(directory: string): Brand {
  try {
    return readTheme(directory)
  } catch (error) {
    if (!isFault(error)) throw error
    throw new UsageError(`--theme: ${directory}: ${error.message}`)
  }
}

/** A node reads these when it starts, and again on SIGHUP. */
type Files = {
  readonly keyring: Keyring
  readonly adminToken: string
  readonly logLevel: LogLevel
  readonly theme: Brand | null
}

/** Throws when one of them can't be read or is wrong. */
function readFiles({ secretFile, adminTokenFile, logLevelFile, logLevel, themeDirectory }: NodeFlags): Files {
  return {
    keyring: new Keyring(readFile(secretFile, 'secret-file')),
    adminToken: readAdminToken(adminTokenFile),
    logLevel: logLevelFile === null ? logLevel : readLogLevel(logLevelFile),
    theme: themeDirectory === null ? null : themeIn(themeDirectory),
  }
}

/** Share of time that the event loop was busy lately, in percent. While that is little, memory goes back to the system. */
function loadMeter(clock: Clock): () => number {
  const tidyUp = collectAtRest(processHeap())
  let last = performance.eventLoopUtilization()
  let percent = 0
  every(clock, loadIntervalMs, () => {
    const now = performance.eventLoopUtilization()
    percent = performance.eventLoopUtilization(now, last).utilization * 100
    last = now
    tidyUp(percent)
  })
  return () => percent
}

/** False again when it was closed: whoever sat there wants the node stopped. A SIGHUP that a program sends says no such thing. */
function hasTerminal(): boolean {
  return [0, 1, 2].some((descriptor) => isatty(descriptor))
}

/** Checks the flags against what the data directory holds. Throws UsageError. */
function checkDirectory({ settings, dataDirectory }: NodeFlags, { log, shop }: OpenedStores): void {
  const isAlone = settings.join.every((address) => address === settings.p2p)
  if (log.identity().clusterId === null && isAlone && settings.expect !== 1) {
    throw new UsageError(
      `${dataDirectory} has no cluster's data: give --join with the addresses of all nodes, and --expect N ` +
        'to begin a cluster when N have met',
    )
  }
  const refusal = checkCurrencyFlag(settings.currency, shop.members.currency())
  if (refusal !== null) throw new UsageError(refusal)
}

class Node {
  readonly #flags: NodeFlags
  readonly #keyring: Keyring
  readonly #passwordLinks: PasswordLinks
  readonly #logger: ProcessLog
  readonly #storage: StorageGuard
  readonly #stores: OpenedStores
  readonly #replica: ReplicaNode
  readonly #door: HttpDoor
  readonly #hurry = Promise.withResolvers<void>()
  #stopping = false

  constructor(flags: NodeFlags) {
    const { keyring, adminToken, logLevel, theme } = readFiles(flags)
    this.#flags = flags
    this.#keyring = keyring
    this.#passwordLinks = new PasswordLinks(keyring, flags.shopUrl, () => this.#replica.api.logTime.nowMs())
    const { settings } = flags
    this.#logger = systemLogger({ level: logLevel, base: { node: settings.node } })
    const clock = systemClock()
    const random = systemRandom()
    this.#storage = new StorageGuard(clock, this.#logger, (error, what) => this.fail(error, what))
    this.#stores = openStores(flags.dataDirectory, {
      createIdentity,
      drawLife: () => lifeId(random.bytes(16)),
      onFailure: (failure) => this.#storage.failed(failure),
    })
    this.#storage.opened(this.#stores)
    const identity = this.#stores.log.identity()
    checkDirectory(flags, this.#stores)
    const transport = createTransport({
      identity,
      listen: flags.p2pListen,
      announce: settings.p2p,
      keyring,
      logger: this.#logger,
      clock,
      random,
    })
    this.#replica = createReplica({
      settings,
      clock,
      random,
      transport,
      stores: this.#stores,
      pictureDisk: new PictureDirectory(picturesOf(flags.dataDirectory)),
      hasher: systemPasswordHasher(),
      logger: this.#logger,
      loadPercent: loadMeter(clock),
      diskSpace: () => diskSpaceOf(flags.dataDirectory),
      ...this.#outside(),
      isSignedBy,
      currentTrace,
      onFatal: (error) => this.fail(error, 'this node can’t go on'),
      schedule: scheduleOf(flags),
    })
    this.#door = this.#createDoor(keyring, adminToken)
    if (theme !== null) this.#door.setTheme(theme)
    const { starts } = this.#stores.log.life()
    this.#logger.info({ member: identity.memberId, starts, version, runtime: process.version }, 'starting')
  }

  /** How events get to programs outside of the cluster. */
  #outside(): Pick<ReplicaOptions, 'post' | 'checkUrl' | 'eventDocument'> {
    const toPrivate = this.#flags.webhooksToPrivateAddresses
    return {
      post: outgoingPosts({ toPrivate }),
      checkUrl: createUrlCheck({ toPrivate }),
      eventDocument: (event, isNamed) =>
        eventDocumentOf(event, this.#replica.api.catalog.currency(), isNamed ? this.#passwordLinks : null),
    }
  }

  #createDoor(signer: Keyring, adminToken: string): HttpDoor {
    const { publicUrl, paymentUrl, trustedProxies, shoppersPerAddress, corsOrigins } = this.#flags
    return createHttp({
      replica: this.#replica.api,
      signer,
      adminToken,
      logger: this.#logger,
      now: () => Date.now(),
      version,
      publicUrl,
      passwordLinks: this.#passwordLinks,
      paymentUrl,
      trustedProxies,
      shoppersPerAddress,
      ...(this.#flags.disableBudgets ? { budgets: {} } : {}),
      corsOrigins,
    })
  }

  async run(): Promise<void> {
    const { http, adminHttp, shop, publicUrl, shopUrl, settings } = this.#flags
    process.on('SIGTERM', () => void this.stop('SIGTERM'))
    process.on('SIGINT', () => void this.stop('SIGINT'))
    const hadTerminal = hasTerminal()
    process.on('SIGHUP', () => {
      if (hadTerminal && !hasTerminal()) void this.stop('SIGHUP')
      else this.#readAgain()
    })
    process.on('uncaughtException', (error) => this.#unexpected(error, 'an unexpected error'))
    process.on('unhandledRejection', (error) => this.#unexpected(error, 'an unexpected rejection'))
    const servers = await this.#listen(http, adminHttp === null ? 'everybody' : 'shoppers')
    if (adminHttp !== null) await this.#listen(adminHttp, 'everybody')
    if (shop !== null) servers[0]?.share(shop)
    await this.#replica.start()
    this.#storage.watch({
      stores: this.#stores,
      imageDirectory: picturesOf(this.#flags.dataDirectory),
      fence: (fence) => {
        this.#door.fence(fence)
        this.#replica.fence()
      },
      scrubber: this.#replica.parts.scrubber,
    })
    this.#logger.info({ http: settings.nodeUrl, p2p: settings.p2p }, 'listening')
    if (publicUrl === null)
      this.#logger.warn(
        { shopUrl },
        'links in mails lead to this node; give --public-url, the address of the shop',
      )
  }

  /** Work that was under way fails when the node is fenced, and that must not end the process. */
  #unexpected(error: unknown, what: string): void {
    if (!this.#storage.isFenced) this.fail(error, what)
  }

  async #listen({ host, port }: Address, audience: 'everybody' | 'shoppers'): Promise<HttpServer[]> {
    const hosts = await findListenHosts(host, new Names(systemClock()))
    const servers = await Promise.all(hosts.map((one) => this.#door.listen(one, port, audience)))
    const bound = servers.map((server) => formatAddress(server.host, server.port))
    this.#logger.info({ bound, audience }, 'accepting HTTP requests')
    return servers
  }

  #readAgain(): void {
    try {
      const { keyring, adminToken, logLevel, theme } = readFiles(this.#flags)
      this.#keyring.become(keyring)
      this.#door.setAdminToken(adminToken)
      if (theme !== null) this.#door.setTheme(theme)
      this.#logger.level = logLevel
      this.#logger.info(
        { keys: keyring.ids, logLevel },
        'SIGHUP: read the secret, the administrator token, the log level and the theme again',
      )
    } catch (error) {
      if (!(error instanceof UsageError) && !isFault(error)) throw error
      this.#logger.error({ reason: error.message }, 'SIGHUP: a file is wrong, so nothing was changed')
    }
  }

  /** A clean stop: no request fails. A second signal ends the wait for the balancer. */
  async stop(signal: string): Promise<void> {
    if (this.#stopping) return this.#hurry.resolve()
    this.#stopping = true
    const { stopDelayMs } = this.#flags
    this.#logger.info({ signal, stopDelayMs }, 'stopping')
    if (!this.#storage.beforeStop()) return
    const timer = setTimeout(
      () => this.#unexpected(new Error('stopping took too long'), 'cut off'),
      stopDelayMs + stopTimeoutMs,
    )
    try {
      this.#door.leave()
      await Promise.all([this.#replica.drain(), Promise.race([sleep(stopDelayMs), this.#hurry.promise])])
      await this.#door.close()
      await this.#replica.stop()
      if (!this.#storage.beforeStop()) return
      this.#stores.close()
      clearTimeout(timer)
      this.#logger.info({}, 'stopped')
      process.exit(0)
    } catch (error) {
      this.#unexpected(error, 'stopping failed')
    }
  }

  /** Says why and ends the process: a node that broke an invariant or lost its disk must not answer any more. */
  fail(error: unknown, what: string): never {
    const reason = error instanceof Error ? error.message : String(error)
    this.#logger.error({ reason, stack: error instanceof Error ? error.stack : undefined }, what)
    process.exit(exitFailed)
  }
}

function scheduleOf({ backups, settings }: NodeFlags): ScheduleSettings | null {
  if (backups === null) return null
  return { ...backups, place: new BackupDirectory(backups.directory, settings.node) }
}

/** Resolves when the node listens. It goes on until a signal ends the process. Throws UsageError. */
export async function runNode(flags: NodeFlags): Promise<void> {
  await new Node(flags).run()
}

/** Works on the directory of a stopped node, and needs neither ports nor secrets. Returns what to tell the operator. */
export function recoverNode(dataDirectory: string, confirm: string | null): string {
  const stores = openForRecovery(dataDirectory)
  try {
    const logger = systemLogger({ level: 'warn', base: {} })
    return runRecovery(stores, confirm, { random: systemRandom(), logger, sign: signAs })
  } finally {
    stores.close()
  }
}

/**
 * Checks a back-up, and begins a new cluster with it in `directory`; null: only looks. Returns what to tell the operator, a
 * statement a line.
 */
export function restoreBackup(file: string, directory: string | null): string[] {
  return runRestore(file, directory, {
    random: systemRandom(),
    nowMs: Date.now(),
    identity: createIdentity(),
  })
}
