import type { Combined, Module } from '#node/core/module.ts'
import type { ClusterNode } from '#node/core/node.ts'
import type { FeedEvent } from '#node/shop/events/event.ts'
import type { ShopTimeline } from '#node/shop/events/timeline.ts'
import type { ClusterTime } from '#util/clock.ts'
import { assert, ignoreExpected, SoukError } from '#util/errors.ts'
import type { NodeName, UserId } from '#util/ids.ts'
import { trackValue } from '#util/read-set.ts'
import { TimeSlice, withTimeout } from '#util/timing.ts'
import { essentialModules, type EssentialModules } from './modules.ts'

// Re-export the modules' types that `http/core` needs, because `http/core` must not import the modules.
export type { Audience, MailDocument } from '#node/shop/mail/mail.ts'
export type { RecordKind, Stored } from '#node/shop/records/kind.ts'
export type { Setting, SettingValue } from '#node/shop/settings/setting.ts'
export type { ApiKey } from '#node/shop/staff/api-key.ts'
export type { ApiKeys } from '#node/shop/staff/api-keys.ts'
export type { People } from '#node/shop/staff/people.ts'
export type { Person } from '#node/shop/staff/person.ts'

/**
 * What `http/` may call: the services of the essential modules, and a few values from the core. An optional
 * feature gets its own services from `servicesOf`. Expected errors are SoukErrors.
 */
export type NodeApi = ReturnType<typeof createApi>

/** The types of events that the essential modules publish to integrations. */
export const essentialEventTypes = essentialModules.flatMap(({ events }) => events?.types ?? [])

/** An event of the feed, with the fields that the essential modules and `Optional` load for its type. */
export type ShopEvent<Optional extends Module = never> = FeedEvent &
  Combined<[...EssentialModules, Optional], 'eventFields'>

/** Creates the API of a node. */
export function createApi({ parts, services }: ClusterNode<EssentialModules>) {
  const { nodeConfig, stores } = parts
  return {
    ...services,
    /**
     * Returns the services of an optional module, as in `node.servicesOf(giftsModule).gifts`.
     *
     * @throws InvariantError if this node's application lacks the module.
     */
    servicesOf: <Optional extends Module>(module: Optional) => {
      assert(stores.shop.application.modules.includes(module), `the node has the module ${module.name}`)
      return services as Combined<[Optional], 'services'>
    },
    metrics: parts.metrics,
    troubles: parts.troubles,
    failedItems: parts.failedItems,
    /** The password hasher. It is shared with shoppers' accounts, so the same limits apply. */
    hasher: parts.hasher,
    self: { node: nodeConfig.node, url: nodeConfig.nodeUrl },
    /** Returns the id of this cluster, or null before the node has joined one. A restore changes it. */
    clusterId: () => stores.log.identity().clusterId,
    /** Returns the ids of the clusters from which this one was restored or recovered, oldest first. */
    listFormerClusters: () => stores.shop.timelines.all().map(({ parent }) => parent),
    /** The clocks for everything that expires. They do not depend on this node's wall clock. */
    clusterTime: parts.clusterTime as ClusterTime,
    /** Returns whether the cluster has reached a feature level, so that no node runs an older release. */
    supports: (feature: { readonly level: number }) => parts.log.supports(feature),
    /** Creates a `TimeSlice`, with which a long loop takes turns with the node's other work. */
    createTimeSlice: (stepsMax?: number) => new TimeSlice(parts.clock, stepsMax),
    /**
     * Returns whether this shop is a copy: a restored cluster that runs beside the live shop, such as for
     * testing. A copy sends nothing to the outside, and must not be mistaken for the live shop.
     */
    isCopy: trackValue(() => parts.fence.isCopy()),
    /** Returns whether the shop is on hold: it elects no primary until an operator runs `souk recover`. */
    isOnHold: () => parts.holdMonitor.findCause() !== null,
    /**
     * Returns the event number at which the latest restore or recovery resumed the event feed, or 0 if there
     * was none.
     */
    timelineOffset: () => stores.shop.timelines.ofCluster<ShopTimeline>()?.firstEvent ?? 0,
    /**
     * Returns the address of the user's home server (the node that serves this user's cart), or null if this
     * node does not know it.
     */
    getHomeAddress: (user: UserId) => parts.homes.getHomeAddress(user),
    /**
     * Returns the names of the user's home server and server set. Like a request for the cart, it appoints a
     * home server if there is none. `home` is null if that fails, or takes longer than `timeoutMs`.
     */
    locateUser: async (user: UserId, timeoutMs: number) => {
      const { clock, homes, members } = parts
      const tooSlow = () => new SoukError('no-home', 'no home server has responded')
      const found = await withTimeout(clock, homes.find(user), timeoutMs, tooSlow).catch(ignoreExpected)
      return {
        home: (found && members.get(found.home)?.node) ?? null,
        serverSet: homes.serverSet(user).flatMap((id) => members.get(id)?.node ?? []),
      }
    },
    /**
     * Passes on a hint from the user's session: `node` is probably the user's home server (the node that
     * serves this user's cart). The hint saves this node a lookup.
     */
    hintHome: (user: UserId, node: NodeName) => parts.homes.hints.offer(user, node),
  }
}
