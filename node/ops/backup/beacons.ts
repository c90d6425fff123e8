import { z } from 'zod'
import { siblingPollIntervalMs } from '../../core/cluster/timelines/siblings.ts'
import { fencingRecordSchema } from '../../core/network/handshake.ts'
import type { Core } from '../../core/wiring.ts'
import { clusterIdSchema, text } from '../../util/id-schemas.ts'
import type { ClusterId } from '../../util/ids.ts'
import { repeatingTask } from '../../util/timing.ts'

/**
 * A beacon: a heartbeat file that a cluster writes to the backup directory. Readers know that the cluster is
 * alive when `nonce` changes, so no clocks are compared.
 */
export const beaconSchema = z.object({
  cluster: clusterIdSchema,
  origin: clusterIdSchema,
  /** Name and URL of the node that wrote the beacon, shown to the operator. */
  description: text(),
  nonce: text(),
  /** Stops the clusters that this one has replaced, also when its beacon no longer changes. */
  fencing: fencingRecordSchema.nullish(),
})
/** A cluster's heartbeat in the backup directory. */
export type Beacon = z.infer<typeof beaconSchema>

/** Storage for one beacon per cluster. */
export interface BeaconStore {
  /** Returns the beacons of all clusters, except beacons that are still being written. */
  readBeacons(): Promise<Beacon[]>
  /** Replaces the stored beacon of `beacon.cluster`. */
  writeBeacon(beacon: Beacon): Promise<void>
}

/** `store` is null if this node has no backup directory. */
type BeaconExchangeOptions = Core & { readonly store: BeaconStore | null }

/**
 * Detects split brain through heartbeat files (beacons) in a shared `--backup-to` directory, which needs no
 * common secret or network route. A cluster that has taken over always writes its beacon. The original
 * cluster writes one only when it sees another live cluster that was created from its data.
 */
export class BeaconExchange {
  readonly #options: BeaconExchangeOptions
  #nonces = new Map<ClusterId, string>()

  constructor(options: BeaconExchangeOptions) {
    this.#options = options
    const { store, fence } = options
    if (store === null) return
    fence.checkStorage = async () => {
      for (const { fencing } of await store.readBeacons()) if (fencing) fence.observe(fencing)
    }
  }

  start(): void {
    const { store, logger } = this.#options
    if (store === null) return
    // Log a failure only at debug level, because scheduled backups already report an unusable backup
    // directory.
    const poll = (): Promise<void> =>
      this.#poll(store).catch((error: unknown) =>
        logger.debug({ reason: String(error) }, 'no beacon was exchanged in the backup directory'),
      )
    repeatingTask(this.#options, siblingPollIntervalMs, poll, 'the search for a second shop failed')
  }

  async #poll(store: BeaconStore): Promise<void> {
    const { stores, siblings, nodeConfig, random, fence } = this.#options
    if ((await fence.permit()) !== null) return
    const beacons = await store.readBeacons()
    const { timelines } = stores.shop
    const cluster = stores.shop.clusterId()
    const origin = timelines.origin()
    if (cluster === null || origin === null) return
    const related = beacons.filter((beacon) => beacon.origin === origin && beacon.cluster !== cluster)
    const live = related.filter(({ cluster: other, nonce }) => (this.#nonces.get(other) ?? nonce) !== nonce)
    this.#nonces = new Map(related.map(({ cluster: other, nonce }) => [other, nonce]))
    for (const { cluster: other, description } of live) siblings.observe(other, description)
    if (timelines.current() === null && live.length === 0) return
    const nonce = Buffer.from(random.bytes(8)).toString('hex')
    const description = `${nodeConfig.node} at ${nodeConfig.nodeUrl}`
    await store.writeBeacon({ cluster, origin, description, nonce, fencing: fence.createRecord() })
  }
}
