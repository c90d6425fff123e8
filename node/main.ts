/**
 * The entry point of a node process: wires the node to the real disk, network and clock, and handles signals.
 */

import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isatty } from 'node:tty'
import { createHttp, type HttpApp } from '../http/app.ts'
import { currentActor } from '../http/core/auth/actor.ts'
import { PasswordLinks } from '../http/core/auth/password-links.ts'
import type { Audience } from '../http/core/routes/audience.ts'
import { checkBindable, type HttpServer } from '../http/core/server/server.ts'
import { currentTrace } from '../http/core/server/trace.ts'
import { featureParts } from '../http/features.ts'
import { installExtension, type InstalledExtension } from '../http/ops/extensions/install.ts'
import { findCulprit } from '../http/ops/extensions/scope.ts'
import { resizeImage } from '../http/shop/images/resize.ts'
import { imageUploadSizeBytesMax } from '../http/shop/images/uploads.ts'
import { readReloadableConfig } from './config-files.ts'
import { startupWaitMaxMs } from './core/homes/startup-barrier.ts'
import { DnsResolver, formatAddress, parseAddress, type Address } from './core/network/address.ts'
import { findListenHosts } from './core/network/listen.ts'
import { createIdentity, createTransport } from './core/network/transport.ts'
import { checkpointThreadFailed } from './core/sqlite/checkpoints.ts'
import { openStores, type OpenedStores } from './core/state/databases.ts'
import { openForRecovery } from './core/state/recovery.ts'
import { application, type ShopStores } from './modules.ts'
import { SoukNode } from './node.ts'
import type { SharedSettings } from './ops/agreement/agreement.ts'
import type { Certificate } from './ops/certificates/port.ts'
import {
  compareWithBackup,
  openBackupTarget,
  type BackupSource,
  type BackupTarget,
} from './process/backup/backup-target.ts'
import { readRecoveryCode } from './process/backup/recovery-file.ts'
import { UsageError, type Variables } from './process/flags/command-line.ts'
import type { NodeFlags } from './process/flags/flags.ts'
import type { GatewayFlags } from './process/flags/gateway-flags.ts'
import { createEnrollmentHandler } from './process/hosts/enrollment.ts'
import { createChangeHandler } from './process/hosts/setting-changes.ts'
import { createSettingsReader } from './process/hosts/shared-settings.ts'
import { createHttpsPorts } from './process/https/https.ts'
import { createDownloader } from './process/network/downloader.ts'
import { createUrlCheck, createHttpPoster } from './process/network/http-client.ts'
import { listInterfaces, OwnAddress } from './process/network/own-address.ts'
import {
  checkExtensionGateways,
  createGatewayPorts,
  listBuiltInGateways,
  readGatewaySecrets,
  type GatewaySecrets,
} from './process/payment-gateways/ports.ts'
import { loadStripeSdk } from './process/payment-gateways/stripe.ts'
import { runRecovery, type RecoveryChoice } from './process/recovery/recover.ts'
import { loadExtensions } from './process/runtime/extension-loader.ts'
import { startLoadMeter } from './process/runtime/load-meter.ts'
import {
  readDiskSpace,
  systemClock,
  systemLogger,
  systemPasswordHasher,
  systemRandom,
} from './process/runtime/system.ts'
import { Watchdog } from './process/runtime/watchdog.ts'
import type { Keyring } from './process/secrets/keyring.ts'
import { CacheDirectory } from './process/storage/cache-directory.ts'
import { ImageDirectory, createImageWriter, getImageDirectory } from './process/storage/image-directory.ts'
import { StorageGuard } from './process/storage/storage-guard.ts'
import type { SmtpClient } from './shop/mail/port.ts'
import type { GatewayDefinition } from './shop/payments/gateway.ts'
import type { GatewayPort } from './shop/payments/port.ts'
import type { Clock, Random } from './util/clock.ts'
import { closing } from './util/closing.ts'
import { checkCurrencyFlag } from './util/currencies.ts'
import { isSoukError } from './util/errors.ts'
import { createIncarnationId } from './util/ids.ts'
import type { ProcessLog } from './util/log-level.ts'
import { ThrottledLog } from './util/throttled-log.ts'

const exitFailed = 1
/**
 * Time limit for a graceful shutdown, counted after `--stop-delay`. It is below Kubernetes' 30 s grace
 * period.
 */
const stopTimeoutMs = 20_000
/** The HTTP ports open after this long in any case, so that a node with a failing disk responds to probes. */
const httpDelayMaxMs = 2 * startupWaitMaxMs
const selfDialTimeoutMs = 3_000

const manifest = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
const { version } = JSON.parse(manifest) as { version: string }

/**
 * Returns whether a terminal is attached. SIGHUP stops the node if its terminal has closed, and otherwise
 * reloads.
 */
function hasTerminal(): boolean {
  return [0, 1, 2].some((descriptor) => isatty(descriptor))
}

/** Throws `UsageError` if the flags contradict the data directory. */
function checkDirectory({ nodeConfig, dataDirectory }: NodeFlags, { log, shop }: ShopStores): void {
  const isAlone = nodeConfig.join.every((address) => address === nodeConfig.p2p)
  if (log.identity().clusterId === null && isAlone && nodeConfig.expect !== 1) {
    throw new UsageError(
      `${dataDirectory} belongs to no cluster: give --join with the addresses of all nodes, and --expect N ` +
        'to bootstrap a cluster once N nodes have connected; on a host of `souk init`, run `souk join`',
    )
  }
  const refusal = checkCurrencyFlag(nodeConfig.currency, shop.currency.code())
  if (refusal !== null) throw new UsageError(refusal)
}

/** What a node loads before it starts. `gateways` are in the order in which the checkout offers them. */
type Code = {
  readonly extensions: readonly InstalledExtension[]
  readonly gateways: readonly GatewayDefinition[]
}

class NodeProcess {
  readonly #flags: NodeFlags
  readonly #extensions: readonly InstalledExtension[]
  readonly #keyring: Keyring
  readonly #passwordLinks: PasswordLinks
  readonly #logger: ProcessLog
  readonly #storage: StorageGuard
  readonly #stores: OpenedStores & ShopStores
  readonly #gateways: readonly GatewayDefinition[]
  readonly #backupTarget: BackupTarget
  readonly #node: SoukNode
  readonly #httpApp: HttpApp
  readonly #dns = new DnsResolver(systemClock())
  readonly #skipStopDelay = Promise.withResolvers<void>()
  readonly #watchdog = new Watchdog()
  readonly #address: OwnAddress
  readonly #readSharedSettings: () => SharedSettings
  #sharedSettings: SharedSettings
  #gatewaySecrets: GatewaySecrets
  #smtp: SmtpClient | null
  #heartbeatUrl: string | null
  #certificate: Certificate | null
  #stopping = false

  constructor(flags: NodeFlags, variables: Variables, { extensions, gateways }: Code) {
    this.#extensions = extensions
    const { keyring, adminToken, logLevel, theme, smtp, gatewaySecrets, certificate, heartbeatUrl } =
      readReloadableConfig(flags, gateways)
    this.#certificate = certificate
    this.#gateways = gateways
    this.#gatewaySecrets = gatewaySecrets
    this.#backupTarget = openBackupTarget(flags)
    this.#readSharedSettings = createSettingsReader(flags, variables, extensions)
    this.#sharedSettings = this.#readSharedSettings()
    this.#address = new OwnAddress(flags, {
      listInterfaces,
      resolve: (name) => this.#dns.resolve(name),
      leadsHere: (address) => this.#leadsHere(address),
    })
    this.#flags = flags
    this.#keyring = keyring
    this.#smtp = smtp
    this.#heartbeatUrl = heartbeatUrl
    this.#passwordLinks = new PasswordLinks(keyring, flags.shopUrl, () => this.#readCalendarMs())
    this.#logger = systemLogger({ level: logLevel, base: { node: flags.nodeConfig.node } })
    const clock = systemClock()
    const random = systemRandom()
    const throttled = new ThrottledLog(this.#logger, 60_000, () => clock.monotonicMs())
    checkpointThreadFailed.on((error) =>
      throttled.log(
        'warn',
        { reason: String(error) },
        'the checkpoint thread failed; checkpoints block requests',
      ),
    )
    this.#storage = new StorageGuard(clock, this.#logger, (error, what) => this.fail(error, what))
    this.#stores = openStores(flags.dataDirectory, {
      application,
      createIdentity,
      createIncarnationId: () => createIncarnationId(random.bytes(16)),
      onFailure: (failure) => {
        this.#watchdog.relax()
        this.#storage.onFailure(failure)
      },
    })
    this.#storage.logRepairs(this.#stores)
    const identity = this.#stores.log.identity()
    checkDirectory(flags, this.#stores)
    this.#node = this.#createNode(clock, random, variables)
    this.#httpApp = this.#createHttpApp(keyring, adminToken)
    if (theme !== null) this.#httpApp.setTheme(theme)
    const { starts } = this.#stores.log.incarnation()
    this.#logger.info({ member: identity.memberId, starts, version, runtime: process.version }, 'starting')
    for (const { name, hash, gateways } of extensions)
      this.#logger.info(
        { extension: name, hash, gateways: gateways.map(({ id }) => id) },
        'loaded an extension',
      )
  }

  #createTransport(clock: Clock, random: Random, variables: Variables) {
    const flags = this.#flags
    const keyring = this.#keyring
    return createTransport({
      identity: this.#stores.log.identity(),
      listen: flags.p2pListen,
      announce: flags.nodeConfig.p2p,
      enroll: createEnrollmentHandler({
        api: () => this.#node.api,
        keyring,
        logger: this.#logger,
        variables,
      }),
      configure: createChangeHandler({ keyring, logger: this.#logger, socketPath: flags.configureSocket }),
      keyring,
      logger: this.#logger,
      clock,
      random,
    })
  }

  #createNode(clock: Clock, random: Random, variables: Variables): SoukNode {
    const flags = this.#flags
    const keyring = this.#keyring
    const toPrivate = flags.webhooksToPrivateAddresses
    return new SoukNode({
      nodeConfig: this.#address.nodeConfig,
      release: version,
      clock,
      random,
      transport: this.#createTransport(clock, random, variables),
      stores: this.#stores,
      imageStorage: new ImageDirectory(getImageDirectory(flags.dataDirectory)),
      cacheStorage: new CacheDirectory(flags.dataDirectory),
      hasher: systemPasswordHasher(),
      logger: this.#logger,
      loadPercent: startLoadMeter(clock),
      diskSpace: () => readDiskSpace(flags.dataDirectory),
      post: createHttpPoster({ toPrivate }),
      checkUrl: createUrlCheck({ toPrivate }),
      download: createDownloader({ toPrivate, sizeBytesMax: imageUploadSizeBytesMax }),
      resizeImage,
      gatewayPorts: createGatewayPorts(this.#gateways, () => this.#gatewaySecrets, flags.publicUrl),
      hasPaymentPage: flags.paymentUrl !== null,
      serializeEvent: (event, mayHaveLinks) =>
        featureParts.events.serialize(
          event,
          this.#node.api.catalog.currency(),
          mayHaveLinks ? this.#passwordLinks : null,
        ),
      smtp: () => this.#smtp,
      mailedEvents: featureParts.mailedEvents,
      composeMail: (event, audience) => this.#httpApp.composeMail(event, audience),
      alertAfterMs: flags.alertAfter,
      heartbeatUrl: () => this.#heartbeatUrl,
      readSharedSettings: () => this.#sharedSettings,
      readShopProfile: () => this.#httpApp.readShopProfile(),
      extensionCode: {
        loaded: this.#extensions,
        handleEvent: (...call) => this.#httpApp.handleEvent(...call),
      },
      https: flags.https && createHttpsPorts(flags.https, keyring, this.#dns, () => this.#certificate),
      signer: keyring,
      currentTrace,
      currentActor,
      onFatal: (error) => this.fail(error, 'this node cannot continue'),
      ...this.#backupTarget.ports,
    })
  }

  #leadsHere(address: string): Promise<boolean> {
    return this.#node.parts.transport.dial(address, selfDialTimeoutMs).then(
      () => false,
      (error: unknown) => isSoukError(error) && error.data['self'] === true,
    )
  }

  #readCalendarMs(): number {
    return this.#node.api.clusterTime.calendarMs()
  }

  #createHttpApp(signer: Keyring, adminToken: string): HttpApp {
    const { publicUrl, paymentUrl, trustedProxies, shoppersPerAddress, corsOrigins } = this.#flags
    return createHttp({
      node: this.#node.api,
      signer,
      adminToken,
      logger: this.#logger,
      now: () => Date.now(),
      version,
      publicUrl,
      shopUrl: this.#flags.shopUrl,
      adminUrl: this.#flags.adminUrl,
      hasAdminPort: this.#flags.adminHttp !== null,
      passwordLinks: this.#passwordLinks,
      paymentUrl,
      readRecoveryCode: () => readRecoveryCode(this.#flags.recoveryFile),
      trustedProxies,
      shoppersPerAddress,
      ...(this.#flags.disableBudgets ? { budgets: {} } : {}),
      corsOrigins,
      extensions: this.#extensions,
    })
  }

  async run(): Promise<void> {
    const { http, https, adminHttp, shop, publicUrl, shopUrl, nodeConfig } = this.#flags
    process.on('SIGTERM', () => void this.stop('SIGTERM'))
    process.on('SIGINT', () => void this.stop('SIGINT'))
    const hadTerminal = hasTerminal()
    process.on('SIGHUP', () => {
      if (hadTerminal && !hasTerminal()) void this.stop('SIGHUP')
      else this.#reload()
    })
    process.on('uncaughtException', (error) => this.#onUnhandled(error, 'an unexpected error'))
    process.on('unhandledRejection', (error) => this.#onUnhandled(error, 'an unexpected rejection'))
    await this.#checkPorts()
    const audience = adminHttp === null ? 'everybody' : 'shoppers'
    const servers = await this.#createServers(http, audience)
    const adminServers = adminHttp === null ? [] : await this.#createServers(adminHttp, 'everybody')
    if (https !== null)
      await this.#httpApp.listenPublic(https, audience, (host) => findListenHosts(host, this.#dns))
    const started = this.#start()
    // An open port would hold shoppers' requests until the node has reached the other members. After a
    // refused connection, clients and load balancers try another node.
    await Promise.race([started.then(() => this.#node.parts.homes.startup.pending), sleep(httpDelayMaxMs)])
    if (this.#stopping) return
    await this.#open(servers, audience)
    if (adminHttp !== null) await this.#open(adminServers, 'everybody')
    await started
    if (this.#stopping) return
    if (shop !== null && !this.#storage.isFenced) servers[0]?.share(shop)
    this.#logger.info({ http: nodeConfig.nodeUrl, p2p: nodeConfig.p2p }, 'listening')
    if (publicUrl === null)
      this.#logger.warn(
        { shopUrl },
        'links in e-mails point to this node; set --public-url to the shop’s URL',
      )
  }

  async #start(): Promise<void> {
    await this.#node.start()
    this.#storage.watch({
      stores: this.#stores,
      imageDirectory: getImageDirectory(this.#flags.dataDirectory),
      fence: (fence) => {
        this.#httpApp.fence(fence)
        this.#node.fence()
      },
      scrubber: this.#node.parts.scrubber,
    })
    this.#address.start({ clock: systemClock(), logger: this.#logger })
    this.#watchdog.start(systemClock(), this.#logger)
  }

  /** An extension's error has not touched the node's own state, so the node goes on. */
  #onUnhandled(error: unknown, what: string): void {
    const scopes = this.#extensions.map(({ scope }) => scope)
    const culprit = findCulprit(scopes, error)
    if (culprit === null) this.#onUnexpectedError(error, what)
    else this.#node.api.extensions.reportFailure(culprit, 'its background work', error)
  }

  /**
   * Exits on an unexpected error, unless the node has already stopped serving after a storage failure, which
   * makes work in progress fail.
   */
  #onUnexpectedError(error: unknown, what: string): void {
    if (!this.#storage.isFenced) this.fail(error, what)
  }

  /** Returns an address for each IP address of `host`. */
  async #expand({ host, port }: Address): Promise<Address[]> {
    return (await findListenHosts(host, this.#dns)).map((one) => ({ host: one, port }))
  }

  /** Fails before the node contacts its peers if an HTTP port is in use, or is given twice. */
  async #checkPorts(): Promise<void> {
    const { http, adminHttp, https, p2pListen } = this.#flags
    const given = [http, adminHttp, https?.address, https?.redirect].flatMap((address) => address ?? [])
    // The transport reports its other failures better.
    const p2p = parseAddress(p2pListen)
    if (given.some(({ port }) => port === p2p.port)) given.push(p2p)
    await checkBindable((await Promise.all(given.map((address) => this.#expand(address)))).flat())
  }

  async #createServers(address: Address, audience: Audience): Promise<HttpServer[]> {
    return (await this.#expand(address)).map((one) => this.#httpApp.createServer(one, audience))
  }

  async #open(servers: readonly HttpServer[], audience: Audience): Promise<void> {
    await Promise.all(servers.map((server) => server.open()))
    const bound = servers.map(({ host, port }) => formatAddress(host, port))
    this.#logger.info({ bound, audience }, 'accepting HTTP requests')
  }

  #reload(): void {
    try {
      const { keyring, adminToken, logLevel, theme, smtp, gatewaySecrets, certificate, heartbeatUrl } =
        readReloadableConfig(this.#flags, this.#gateways)
      const sharedSettings = this.#readSharedSettings()
      this.#backupTarget.reload?.()
      this.#sharedSettings = sharedSettings
      this.#certificate = certificate
      this.#node.api.certificates.retry()
      this.#gatewaySecrets = gatewaySecrets
      this.#keyring.replaceKeys(keyring)
      this.#smtp = smtp
      this.#heartbeatUrl = heartbeatUrl
      this.#httpApp.setAdminToken(adminToken)
      if (theme !== null) this.#httpApp.setTheme(theme)
      this.#logger.level = logLevel
      this.#logger.info(
        { keys: keyring.ids, logLevel },
        'SIGHUP: reloaded the secret, the administrator token, the SMTP and heartbeat URLs, the ' +
          'payment and S3 keys, the certificate, the log level and the theme',
      )
    } catch (error) {
      if (!(error instanceof UsageError) && !isSoukError(error)) throw error
      this.#logger.error({ reason: error.message }, 'SIGHUP: a file is invalid, so nothing was reloaded')
    }
  }

  /**
   * Shuts down gracefully, without failing requests. A second signal skips the wait for the load balancer.
   */
  async stop(signal: string): Promise<void> {
    if (this.#stopping) return this.#skipStopDelay.resolve()
    this.#stopping = true
    const { stopDelayMs } = this.#flags
    this.#logger.info({ signal, stopDelayMs }, 'stopping')
    if (!this.#storage.beforeStop()) return
    const timer = setTimeout(
      () => this.#onUnexpectedError(new Error('graceful shutdown timed out'), 'forcing exit'),
      stopDelayMs + stopTimeoutMs,
    )
    try {
      this.#httpApp.leave()
      await Promise.all([this.#node.drain(), Promise.race([sleep(stopDelayMs), this.#skipStopDelay.promise])])
      await this.#httpApp.close()
      this.#watchdog.relax()
      await this.#node.stop()
      if (!this.#storage.beforeStop()) return
      this.#stores.close()
      clearTimeout(timer)
      this.#logger.info({}, 'stopped')
      process.exit(0)
    } catch (error) {
      this.#onUnexpectedError(error, 'stopping failed')
    }
  }

  /** Logs the error and exits. A node that violated an invariant or lost its disk must stop serving. */
  fail(error: unknown, what: string): never {
    const reason = error instanceof Error ? error.message : String(error)
    this.#logger.error({ reason, stack: error instanceof Error ? error.stack : undefined }, what)
    process.exit(exitFailed)
  }
}

/**
 * Loads the extensions in `files`, and the payment gateways.
 * @throws UsageError
 */
async function loadCode(flags: GatewayFlags, files: readonly string[]): Promise<Code> {
  if (flags.stripeKeyFile !== null) await loadStripeSdk()
  const builtIn = listBuiltInGateways(flags)
  const extensions = await loadExtensions<InstalledExtension>(files, async (load, earlier) => {
    const extension = await installExtension(load, earlier, featureParts.routes)
    checkExtensionGateways(extension, builtIn)
    return extension
  })
  return { extensions, gateways: [...builtIn, ...extensions.flatMap(({ gateways }) => gateways)] }
}

/**
 * Returns the gateways that the flags and the extensions in `files` configure, for use without a node.
 * @throws UsageError
 */
export async function openGateways(flags: GatewayFlags, files: readonly string[]): Promise<GatewayPort[]> {
  const { gateways } = await loadCode(flags, files)
  const secrets = readGatewaySecrets(gateways)
  return createGatewayPorts(gateways, () => secrets, null)
}

/**
 * Starts a node and resolves once it listens. It runs until a signal stops the process.
 * @throws UsageError
 */
export async function runNode(flags: NodeFlags, variables: Variables): Promise<void> {
  // One small buffer keeps its whole pool in memory, which is 64 KiB by default.
  Buffer.poolSize = 8 * 1024
  await new NodeProcess(flags, variables, await loadCode(flags, flags.extensionFiles)).run()
}

/**
 * Recovers a cluster that lost its quorum from a stopped node's data directory. Returns a report for the
 * operator.
 */
export async function recoverNode(
  flags: RecoveryChoice & BackupSource & { readonly data: string },
): Promise<string> {
  using stores = closing(openForRecovery(application, flags.data))
  const directory = getImageDirectory(flags.data)
  return await runRecovery(stores, flags, {
    random: systemRandom(),
    logger: systemLogger({ level: 'warn', base: {} }),
    compare: flags.backupTo === null ? null : (survivor) => compareWithBackup(flags, survivor),
    images: { has: (name) => existsSync(join(directory, name)), store: createImageWriter(directory) },
  })
}

/** Returns the currency of the shop in a stopped node's data directory. */
export function readCurrency(dataDirectory: string): string {
  using stores = closing(openForRecovery(application, dataDirectory))
  return stores.shop.currency.code()!
}

/** Returns what a restore needs of this process. It creates a copy, unless the caller says otherwise. */
export function createRestorePorts() {
  return { random: systemRandom(), nowMs: Date.now(), identity: createIdentity(), isCopy: true }
}

export { readReloadableConfig }
export { requestEnrollment } from './core/network/enrollment.ts'
export { findDirectoryRefusal, peekClusterId, peekStaleReason } from './core/state/storage.ts'
export { readBackupDate } from './process/backup/backup-age.ts'
export { checkBucket } from './process/backup/backup-target.ts'
export { discardTimeline } from './process/backup/discard.ts'
export { checkSandbox, listRefusals } from './process/payment-gateways/ports.ts'
export { restoreFile, restoreFrom, verifyRestorable } from './process/recovery/restore.ts'
