/** Finds siblings through a shared `--backup-to` directory, which works without a common secret or a route between the clusters. */
import { z } from 'zod'
import type { ClusterStores } from '../cluster/members-table.ts'
import { siblingPollIntervalMs } from '../cluster/timelines/siblings.ts'
import type { SiblingWatch } from '../cluster/timelines/siblings.ts'
import type { Environment } from '../kit/environment.ts'
import { clusterIdSchema, text } from '../kit/id-schemas.ts'
import type { ClusterId } from '../kit/ids.ts'
import { everyTurn } from '../kit/waits.ts'

/** A cluster's sign of life. Readers look for a change of `nonce`, so that no two clocks are compared. */
export const beaconSchema = z.object({
  cluster: clusterIdSchema,
  origin: clusterIdSchema,
  /** The node that wrote it, for the operator. */
  description: text(),
  nonce: text(),
})
export type Beacon = z.infer<typeof beaconSchema>

/** Storage for one beacon per cluster. */
export interface BeaconStore {
  /** Resolves with the beacons of all clusters, without those that are being written. */
  readBeacons(): Promise<Beacon[]>
  /** Replaces the beacon of its cluster. */
  writeBeacon(beacon: Beacon): Promise<void>
}

type BeaconsOptions = Environment & {
  readonly stores: ClusterStores
  readonly siblings: Pick<SiblingWatch, 'observe'>
  /** Null when this node has no backup directory. */
  readonly store: BeaconStore | null
}

/** A restored or recovered cluster writes a beacon all the time. The original cluster writes one only in response. */
export class Beacons {
  readonly #options: BeaconsOptions
  #nonces = new Map<ClusterId, string>()

  constructor(options: BeaconsOptions) {
    this.#options = options
  }

  start(): void {
    const { store, logger } = this.#options
    if (store === null) return
    // The backups themselves report a directory that can't be used.
    const poll = (): Promise<void> =>
      this.#poll(store).catch((error: unknown) =>
        logger.debug({ reason: String(error) }, 'no beacon was exchanged in the backup directory'),
      )
    everyTurn(this.#options, siblingPollIntervalMs, poll, 'the search for a second shop failed')
  }

  async #poll(store: BeaconStore): Promise<void> {
    const { stores, siblings, settings, random } = this.#options
    const beacons = await store.readBeacons()
    const { timelines } = stores.shop
    const [cluster, origin] = [stores.shop.clusterId(), timelines.origin()]
    if (cluster === null || origin === null) return
    const related = beacons.filter((beacon) => beacon.origin === origin && beacon.cluster !== cluster)
    const live = related.filter(({ cluster: other, nonce }) => (this.#nonces.get(other) ?? nonce) !== nonce)
    this.#nonces = new Map(related.map(({ cluster: other, nonce }) => [other, nonce]))
    for (const { cluster: other, description } of live) siblings.observe(other, description)
    if (timelines.current() === null && live.length === 0) return
    const nonce = Buffer.from(random.bytes(8)).toString('hex')
    await store.writeBeacon({
      cluster,
      origin,
      description: `${settings.node} at ${settings.nodeUrl}`,
      nonce,
    })
  }
}
