import type { Core } from '#node/core/core.ts'
import type { BalancerService } from '#node/ops/balancer/balancer.ts'
import { getPeerHost } from '#node/ops/balancer/choose.ts'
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

type PortGateOptions = Core & {
  readonly https: HttpsPorts | null
  readonly balancer: BalancerService
  readonly certificates: CertificateService
}

type Impairment = { readonly kind: 'not-ready' | 'expired' | 'no-primary'; readonly reason: string }

/**
 * Decides whether this node's public ports are open. A node that can't serve closes them, because a browser
 * tries the domain's next address after a refused connection, but not after a 503. It does so only while
 * another node serves better, so the best remaining nodes always stay open.
 */
export function createPortGate(options: PortGateOptions) {
  const { balancer, clock, draining, https, logger, members, selfId } = options
  /** Emits after each check, a few times a second. */
  const checked = new Emitter()
  let arePortsOpen = false
  /** The monotonic time since which the desired state of the ports has differed from `arePortsOpen`. */
  let differsSinceMs: number | null = null

  async function poll(https: HttpsPorts): Promise<void> {
    // Do nothing while this node is stopping. The HTTP server then closes the ports itself, without waiting
    // for `confirmAfterMs`.
    if (draining.ownReason() === 'stopping') return
    if (!members.selfIsMember()) return set(false, 'is not a member')
    const impairment = findImpairment(options)
    if (impairment === null) return set(true, 'is ready')
    const shouldOpen = !(await hasBetterPeer(options, https, impairment))
    if (clock.isStopped) return
    differsSinceMs = shouldOpen === arePortsOpen ? null : (differsSinceMs ?? clock.monotonicMs())
    if (differsSinceMs !== null && clock.monotonicMs() - differsSinceMs >= confirmAfterMs)
      set(shouldOpen, shouldOpen ? 'no other node serves better' : impairment.reason)
  }

  function set(isOpen: boolean, reason: string): void {
    differsSinceMs = null
    if (isOpen === arePortsOpen) return
    arePortsOpen = isOpen
    if (isOpen) logger.info({ reason }, 'opening the public ports')
    else logger.warn({ reason }, 'closing the public ports, so that shoppers use the other nodes')
  }

  return {
    checked,

    get isOpen(): boolean {
      return arePortsOpen && !clock.isStopped
    },

    start(): void {
      if (https === null) return
      const check = () => poll(https).then(() => checked.emit())
      repeatingTask(options, pollIntervalMs, check, 'checking the public ports failed')
    },

    /**
     * Returns whether a stopping node should close its ports at once, because another member is in service.
     * With a delegation it must not: a resolver may have cached an answer that has only this host.
     */
    mayCloseAtOnce: (): boolean =>
      balancer.listHosts() === null &&
      members.list().some(({ id }) => id !== selfId && draining.acceptsUsers(id)),
  }
}

function findImpairment(options: PortGateOptions): Impairment | null {
  const { certificates, primaryTracker, readiness } = options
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
async function hasBetterPeer(
  options: PortGateOptions,
  https: HttpsPorts,
  { kind }: Impairment,
): Promise<boolean> {
  const { balancer, draining, members, selfId } = options
  const peers = members.list().filter(({ id }) => id !== selfId)
  if (peers.length === 0) return false
  if (
    kind === 'not-ready' &&
    draining.shouldYield(
      selfId,
      peers.map((peer) => peer.id),
    )
  )
    return true
  const addresses = balancer.listHosts() ?? (await https.resolve(https.name))
  // If the domain doesn't resolve, use the hosts of the members' peer addresses. The fault that cut this
  // node off may also have broken its DNS.
  const hosts = addresses.length > 0 ? addresses : peers.map(getPeerHost)
  const wanted = kind === 'no-primary' ? ['takes-orders'] : ['takes-orders', 'ready']
  const results = await Promise.all(hosts.map((host) => https.probe(host)))
  return peers.some(({ node }) => results.some((one) => one?.node === node && wanted.includes(one.state)))
}
