import type { Core } from '#node/core/core.ts'
import { Emitter } from '#util/emitter.ts'
import { repeatingTask } from '#util/timing.ts'
import type { CertificateService } from './certificates.ts'
import type { HttpsPorts } from './port.ts'

const pollIntervalMs = 400
/**
 * How long an impaired node must keep reaching the same decision before it opens or closes its ports. It is
 * longer than an election takes.
 */
const confirmAfterMs = 3_000

type PortGateOptions = Core & { readonly https: HttpsPorts | null; readonly certificates: CertificateService }

type Impairment = { readonly kind: 'not-ready' | 'expired' | 'no-primary'; readonly reason: string }

/**
 * Decides whether this node's public ports are open. A node that can't serve closes them, because a browser
 * tries the domain's next address after a refused connection, but not after a 503. It does so only while
 * another node serves better, so the best remaining nodes always stay open.
 */
export class PortGate {
  /** Emits after each check, a few times a second. */
  readonly checked = new Emitter()
  readonly #options: PortGateOptions
  #isOpen = false
  /** The monotonic time since which the desired state of the ports has differed from `#isOpen`. */
  #differsSinceMs: number | null = null

  constructor(options: PortGateOptions) {
    this.#options = options
  }

  get isOpen(): boolean {
    return this.#isOpen && !this.#options.clock.isStopped
  }

  start(): void {
    const { https } = this.#options
    if (https === null) return
    const poll = () => this.#poll(https).then(() => this.checked.emit())
    repeatingTask(this.#options, pollIntervalMs, poll, 'checking the public ports failed')
  }

  /** Returns whether another member is alive and not draining. */
  hasPeerInService(): boolean {
    const { members, draining, selfId } = this.#options
    return members.list().some(({ id }) => id !== selfId && draining.acceptsUsers(id))
  }

  async #poll(https: HttpsPorts): Promise<void> {
    const { members, clock, draining } = this.#options
    // Do nothing while this node is stopping. The HTTP server then closes the ports itself, without waiting
    // for `confirmAfterMs`.
    if (draining.ownReason() === 'stopping') return
    if (!members.selfIsMember()) return this.#set(false, 'is not a member')
    const impairment = this.#findImpairment()
    if (impairment === null) return this.#set(true, 'is ready')
    const shouldOpen = !(await this.#hasBetterPeer(https, impairment))
    if (clock.isStopped) return
    this.#differsSinceMs = shouldOpen === this.#isOpen ? null : (this.#differsSinceMs ?? clock.monotonicMs())
    if (this.#differsSinceMs !== null && clock.monotonicMs() - this.#differsSinceMs >= confirmAfterMs)
      this.#set(shouldOpen, shouldOpen ? 'no other node serves better' : impairment.reason)
  }

  #set(isOpen: boolean, reason: string): void {
    const { logger } = this.#options
    this.#differsSinceMs = null
    if (isOpen === this.#isOpen) return
    this.#isOpen = isOpen
    if (isOpen) logger.info({ reason }, 'opening the public ports')
    else logger.warn({ reason }, 'closing the public ports, so that shoppers use the other nodes')
  }

  #findImpairment(): Impairment | null {
    const { readiness, certificates, primaryTracker } = this.#options
    const reason = readiness.ingressReason()
    if (reason !== null) return { kind: 'not-ready', reason }
    if (certificates.status()?.state === 'expired')
      return { kind: 'expired', reason: 'its certificate has expired' }
    return primaryTracker.primaryForClients() === null
      ? { kind: 'no-primary', reason: 'reaches no primary' }
      : null
  }

  /**
   * Returns whether another member can serve shoppers better than this node. It asks over HTTPS, as a shopper
   * would, because the peer protocol can't tell a partition from the loss of all other members.
   */
  async #hasBetterPeer(https: HttpsPorts, { kind }: Impairment): Promise<boolean> {
    const { members, selfId } = this.#options
    const peers = members.list().filter(({ id }) => id !== selfId)
    if (peers.length === 0) return false
    if (
      kind === 'not-ready' &&
      this.#options.draining.shouldYield(
        selfId,
        peers.map(({ id }) => id),
      )
    )
      return true
    const addresses = await https.resolve(https.name)
    // If the domain doesn't resolve, use the hosts of the members' peer addresses. The fault that cut this
    // node off may also have broken its DNS.
    const hosts = addresses.length > 0 ? addresses : peers.map(({ p2p }) => p2p.replace(/^\[|\]?:\d+$/g, ''))
    const orders = kind === 'no-primary'
    const names = await Promise.all(hosts.map((host) => https.findReadyNode(host, { orders })))
    return peers.some(({ node }) => names.includes(node))
  }
}
