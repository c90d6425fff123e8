import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { isIPv6 } from 'node:net'
import { tryFetch } from '#cli/client.ts'
import { CliError, getErrorCode } from '#cli/errors.ts'
import { NameServer, listDnsHosts } from '#server/dns/name-server.ts'
import { environmentName, type Variables } from '#server/flags/command-line.ts'
import { joinHostPort, splitHostPort } from '#server/flags/flag-values.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { checkBucket, listPublicAddresses, listRefusals, openGateways } from '#server/offline.ts'
import { ascending } from '#util/comparators.ts'
import { formatDuration } from '#util/durations.ts'
import { getErrorMessage } from '#util/errors.ts'
import { seePage } from '#util/pages.ts'
import type { CheckName } from './flags.ts'
import { backupDirectory } from './host.ts'
import type { Machine } from './machine.ts'
import {
  adviseRecords,
  findDomain,
  formatRecords,
  listNames,
  lookUpNames,
  toUsualZone,
  type ShopNames,
} from './names.ts'

const clockToleranceMs = 30_000
const probeTimeoutMs = 2_500
const acmeTimeoutMs = 10_000
const listenFlags = ['http', 'admin-http', 'p2p', 'https', 'http-redirect']

/** Returns `HOST:PORT`, made of `host` (an IP address or name) and the port of `address`. */
export function withPortOf(host: string, address = ''): string {
  return joinHostPort(host, splitHostPort(address).port)
}

/**
 * The IP addresses of the shop's domain and name servers, split into this host's (`own`) and the rest (`others`). IPv4
 * addresses come first.
 */
export type DomainAddresses = { readonly own: readonly string[]; readonly others: readonly string[] }

/**
 * The checks before a host is changed. It collects all problems, so that the operator can fix them in one go.
 */
export class Preflight {
  readonly #machine: Machine
  readonly #settings: Variables
  readonly #skipped: readonly CheckName[]
  readonly #problems: string[] = []
  /**
   * Temporary HTTP servers that occupy the node's ports during the checks, keyed by flag name. They respond
   * with `#nonce`, which lets a probe recognize this host.
   */
  readonly #servers = new Map<string, Server>()
  readonly #nonce = randomUUID()
  /** Occupies the node's DNS port during the checks. */
  readonly #nameServer = new NameServer()
  #names: Promise<ShopNames> | null = null

  constructor(machine: Machine, settings: Variables, skipped: readonly CheckName[] | null) {
    this.#machine = machine
    this.#settings = settings
    this.#skipped = skipped ?? []
    machine.report('Checking this host.')
  }

  /**
   * Records a failed check. `problem` says what is wrong and what to do. If `--skip-checks` names the check,
   * it only prints a warning.
   */
  fail(check: CheckName, problem: string): void {
    if (this.#skipped.includes(check)) this.#machine.report(`Warning: ${problem}`)
    else this.#problems.push(`  ${check}: ${problem}`)
  }

  /** Throws a CliError with all problems, if there are any. */
  finish(): void {
    if (this.#problems.length === 0) return
    const hint =
      'Fix this, and repeat the command. If a check is wrong, name it in --skip-checks. ' +
      seePage('troubles/failed-check')
    throw new CliError(['nothing was changed, because a check failed:', ...this.#problems, hint].join('\n'))
  }

  /**
   * Starts a temporary server on each listen address of the node, and records a problem if that fails. Ports
   * that the running node already uses are skipped.
   */
  async holdPorts(): Promise<void> {
    const running = this.#machine.readRunningSettings() ?? {}
    for (const flag of listenFlags) {
      const address = this.#settings[environmentName(flag)]
      if (!address) continue
      const { host, port } = splitHostPort(address)
      if (running[environmentName(flag)]?.endsWith(`:${port}`)) continue
      const server = createServer((_, response) => response.setHeader('souk-preflight', this.#nonce).end())
      try {
        // For `::`, omit the host. Node.js then falls back to IPv4 if IPv6 is disabled, as it does for the
        // real node.
        await once(server.listen(port, host === '::' ? undefined : host), 'listening')
        this.#servers.set(flag, server)
      } catch (error) {
        const problem =
          getErrorCode(error) === 'EADDRINUSE'
            ? `port ${port} is in use. Stop the program that \`sudo ss -ltnp sport = ${port}\` names, or`
            : `this host can't listen at ${address} (${getErrorCode(error)});`
        this.fail('ports', `${problem} give another --${flag}.`)
      }
    }
    if (!running['SOUK_DNS_ZONE']) await this.#holdDnsPort()
  }

  /** One free address is enough, because a program such as libvirt's dnsmasq may hold a private one. */
  async #holdDnsPort(): Promise<void> {
    if (!this.#settings['SOUK_DNS_ZONE']) return
    const { host, port } = splitHostPort(this.#settings['SOUK_DNS'] || '[::]:53')
    const hosts = listDnsHosts(host)
    const failures = await this.#nameServer.listen(hosts, port)
    if (failures.size === hosts.length)
      this.fail(
        'ports',
        `this host can't serve DNS (${[...failures.values()][0] ?? 'it has no address'}). Stop the program ` +
          `that \`sudo ss -lunp sport = ${port}\` names, or give another --dns.`,
      )
  }

  /** Returns what the DNS says about the shop's names. */
  lookUpNames(): Promise<ShopNames> {
    return (this.#names ??= lookUpNames(this.#machine, this.#settings))
  }

  /**
   * Returns `HOST:PORT` for each of `hosts`, with the port of `flag`. Returns an empty list unless
   * `holdPorts` is listening on that port.
   */
  listHeld(flag: string, hosts: readonly string[]): string[] {
    const address = this.#settings[environmentName(flag)]
    return this.#servers.has(flag) ? hosts.map((host) => withPortOf(host, address)) : []
  }

  /**
   * Checks that the domain leads to this host. Call it after `holdPorts`. `peerHosts` are the hosts of the
   * members' peer addresses, with this host's. A delegated name can lead to those without a record.
   * `member` is the name of this host's node, if that is a member.
   */
  async checkDomain(peerHosts: readonly string[] = [], member?: string): Promise<DomainAddresses> {
    const domain = findDomain(this.#settings)
    if (domain === null) return { own: [], others: [] }
    const { zone, delegation, delegated, resolve } = await this.lookUpNames()
    const found = await resolve(domain)
    const balanced = listPublicAddresses(delegated, peerHosts)
    const all = [...new Set([...balanced, ...found])].toSorted(ascending((one) => Number(isIPv6(one))))
    const isOwn = await Promise.all(all.map((address) => this.#isOwn(address, member)))
    const own = all.filter((_, index) => isOwn[index])
    const host = { node: this.#settings['SOUK_NAME'] || this.#machine.hostName, addresses: own }
    const behindNat = 'behind NAT, also forward ports 80 and 443'
    const failDns = (problem: string): void => this.fail('dns', problem)
    if (zone === null) {
      if (all.length === 0)
        failDns(
          `${domain} has no public address. ` +
            'Add an A record for each host, and remove the name from /etc/hosts if it is there.' +
            (domain.startsWith('www.')
              ? ` Better, let the hosts answer for it, with these records for this host:\n` +
                formatRecords(toUsualZone(domain), host, [domain])
              : ''),
        )
      else if (own.length === 0)
        failDns(
          `${domain} points at ${all.join(', ')}, and not at this host. Add an A record for it; ${behindNat}.`,
        )
    } else if (delegation === null)
      failDns(`the parent zone of ${zone} does not answer. Allow outgoing DNS queries, to UDP port 53.`)
    else if (!own.some((address) => balanced.includes(address)))
      failDns(
        `${zone} is not delegated to this host. ${adviseRecords(zone, delegation, host)}\n    ` +
          (delegation.nameServers.length === 0
            ? "If the shop is to have fixed records instead, give --dns-zone ''."
            : 'Behind NAT, forward ports 80, 443 and 53. If this host still can’t reach its own public ' +
              'address, give that address in --p2p-public.'),
      )
    else if (found.length === 0)
      failDns(
        `${domain} has no public address. Make it a CNAME of ${zone}. ` +
          'If it has an ALIAS record, which has no address until a host runs, skip this check.',
      )
    return { own, others: all.filter((address) => !own.includes(address)) }
  }

  /** Checks that no name of the shop still leads to a zone for which the hosts will stop answering. */
  async checkFormerZone(zone: string): Promise<void> {
    const all = listNames(this.#settings)
    const delegation = await this.#machine.readDelegation(zone, all)
    // Ask a resolver too, which keeps a deleted CNAME for its time to live, as those of the visitors do.
    const cached = await Promise.all(all.map((name) => this.#machine.findCname(name)))
    const names = all.filter(
      (name, index) => delegation?.balancedNames.includes(name) || cached[index] === zone,
    )
    if (delegation === null) this.fail('dns', `the parent zone of ${zone} does not answer.`)
    else if (delegation.unreadNames.length > 0)
      this.fail(
        'dns',
        `the lookup of ${delegation.unreadNames.join(', ')} fails, so ${zone} may still be in use.`,
      )
    else if (names.length > 0)
      this.fail(
        'dns',
        `${zone} is still the target of ${names.join(', ')}. First give each of those names an A record for ` +
          'each host instead, and wait for the time to live of its CNAME.',
      )
  }

  /**
   * Checks that the host name of `--admin-url` resolves. With that flag the admin is not served under the
   * shop's domain, so staff would otherwise be locked out.
   */
  async checkAdminName(): Promise<void> {
    const name = URL.parse(this.#settings['SOUK_ADMIN_URL'] ?? '')?.hostname
    if (name === undefined || findDomain(this.#settings) === null) return
    const { resolve } = await this.lookUpNames()
    if ((await resolve(name)).length === 0)
      this.fail('dns', `${name} has no public address. Give it the records of the shop’s domain.`)
  }

  async #isOwn(address: string, member: string | undefined): Promise<boolean> {
    if (this.#machine.addresses.includes(address)) return true
    // Accept the address if it is the configured `--p2p-public`. Some NATs don't let the request below through.
    for (const settings of [this.#settings, this.#machine.readRunningSettings()])
      if (splitHostPort(settings?.['SOUK_P2P_PUBLIC'] ?? '').host === address) return true
    // Send a request to the address, and check whether this process's temporary server or this host's running
    // node responds. Behind NAT, as in most clouds, no local interface has the public address.
    const listener = this.#settings['SOUK_HTTP_REDIRECT'] || this.#settings['SOUK_HTTPS']
    const url = `http://${withPortOf(address, listener)}/`
    const headers = (await tryFetch(url, { method: 'HEAD', redirect: 'manual', timeoutMs: probeTimeoutMs }))
      ?.headers
    if (headers === undefined) return false
    return headers.get('souk-preflight') === this.#nonce || headers.get('souk-node') === member
  }

  /**
   * Fails the `clock` check if this host's clock differs too much from that of `source`. `aheadMs` is this
   * host's time minus the time of `source`.
   */
  checkClock(aheadMs: number, source: string): void {
    if (Math.abs(aheadMs) <= clockToleranceMs) return
    const difference = `${formatDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'}`
    this.fail(
      'clock',
      `this host's clock is ${difference} that of ${source}. ` +
        'Run `sudo timedatectl set-ntp true` where it is wrong.',
    )
  }

  /** Checks that the certificate authority responds, and compares the clock with its `Date` header. */
  async checkAcme({ https }: NodeFlags): Promise<void> {
    if (https === null || https.files !== null) return
    const url = https.directoryUrl
    try {
      const response = await fetch(url, { redirect: 'error', signal: AbortSignal.timeout(acmeTimeoutMs) })
      const dateMs = Date.parse(response.headers.get('date') ?? '')
      if (!Number.isNaN(dateMs)) this.checkClock(Date.now() - dateMs, new URL(url).host)
      if (!(await response.text()).includes('"newOrder"'))
        throw new Error(`status ${response.status}, and no ACME directory`)
    } catch (error) {
      const reason = getErrorMessage((error instanceof Error && error.cause) || error)
      this.fail(
        'acme',
        `${url} can't be used (${reason}). Allow outgoing HTTPS, and check the date ` +
          `(${new Date().toISOString()}) and --acme-url.`,
      )
    }
  }

  /**
   * Checks that the node can write its backups. For a new shop, it also checks that the bucket contains no
   * other shop's backups.
   *
   * The check writes to the bucket. Pass `mayWrite: false` to skip it if this host might be running a test
   * copy of the shop, which must not touch the live shop's bucket.
   */
  async checkBackups(
    flags: NodeFlags,
    { isNewShop, mayWrite }: { readonly isNewShop: boolean; readonly mayWrite: boolean },
  ): Promise<void> {
    const to = this.#settings['SOUK_BACKUP_TO']
    if (!to || `${to}/`.startsWith(`${backupDirectory}/`)) return
    if (!to.startsWith('s3:'))
      return this.fail('backup', `the service can't write to ${to}. Use an s3:// URL or ${backupDirectory}.`)
    if (!mayWrite) return this.#machine.report('The bucket is not checked, because this host may be a copy.')
    try {
      const { hasShop, canDelete } = await checkBucket(flags)
      if (!canDelete)
        this.#machine.report(
          'The bucket’s key can’t delete. Give the bucket a rule that expires objects after 45 days.',
        )
      if (hasShop && isNewShop)
        this.fail(
          'backup',
          `${to} holds a shop. For a new shop, choose another prefix. Or add --restore with its recovery ` +
            'file, and --copy to rehearse, or --take-over to replace that shop and stop it for good.',
        )
    } catch (error) {
      this.fail('backup', getErrorMessage(error))
    }
  }

  /** Checks that each payment provider accepts its secrets and the shop's currency. */
  async checkPayments(flags: NodeFlags): Promise<void> {
    // Check only the built-in payment gateways. This command runs as root, so it must not load the code of
    // extensions.
    for (const refusal of await listRefusals(await openGateways(flags, []), flags.nodeConfig.currency))
      this.fail('payments', refusal)
  }

  /** Frees the ports. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#nameServer.close()
    for (const server of this.#servers.values()) {
      const closed = once(server.close(), 'close')
      server.closeAllConnections()
      await closed
    }
  }
}
