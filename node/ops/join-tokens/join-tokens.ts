import { z } from 'zod'
import type { Core } from '#node/core/core.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { RecordService } from '#node/shop/records/records.ts'
import { forbidden } from '#util/errors.ts'
import { text } from '#util/id-schemas.ts'

const tokensMax = 100
const addressesMax = 50
const idSizeBytes = 6

const recordSchema = z.object({
  id: text(),
  /**
   * The id of the cluster that created the token, and the only one that accepts it. A restore or recovery
   * begins a new cluster, so it can't bring back a revoked token.
   */
  cluster: text(),
  expiresAtMs: z.number(),
  /** The first IP addresses that have used the token to fetch the cluster's secrets. */
  usedBy: z.array(text()),
})
/**
 * A join token as it is stored. The token's secret part is not stored, but derived from `id` and the cluster
 * secret.
 */
export type JoinTokenRecord = Readonly<z.infer<typeof recordSchema>>

/** The join tokens that were created. */
export const joinTokenRecords = defineRecords({
  name: 'join-tokens',
  noun: 'join-token',
  schema: recordSchema,
  idField: 'id',
  countMax: tokensMax,
  secretFields: 'all',
  // Keep the token's id out of the audit log's subject, because the token's secret is derived from the id.
  toAudited: (token) => ({ subject: '', fields: token }),
})

/**
 * Stores which join tokens are valid. The methods that change them go through the Raft log, and throw its
 * errors, such as `no-primary`.
 */
export function createJoinTokenService({ clusterTime, random, stores }: Core, records: RecordService) {
  /** Returns the tokens that are valid according to the local replica. */
  function list(): JoinTokenRecord[] {
    const { clusterId } = stores.log.identity()
    const nowMs = clusterTime.calendarMs()
    return records
      .list(joinTokenRecords)
      .filter(({ cluster, expiresAtMs }) => cluster === clusterId && expiresAtMs > nowMs)
  }

  /**
   * Checks a token against the local replica, and returns it.
   * @throws `forbidden` if it is not valid.
   */
  function check(id: string): JoinTokenRecord {
    const found = list().find((item) => item.id === id)
    if (found === undefined) throw forbidden('the join token has expired or was revoked')
    return found
  }

  return {
    list,
    check,

    /**
     * Creates a token, and forgets the expired ones.
     * @throws `conflict` if 100 are valid.
     */
    async create(ttlMs: number): Promise<JoinTokenRecord> {
      const token = {
        id: random.bytes(idSizeBytes).toHex(),
        cluster: stores.log.identity().clusterId ?? '',
        expiresAtMs: Math.round(clusterTime.calendarMs() + ttlMs),
        usedBy: [],
      }
      await records.write((batch) => {
        const valid = new Set(list())
        for (const old of records.list(joinTokenRecords))
          if (!valid.has(old)) batch.delete(joinTokenRecords, old.id)
        batch.put(joinTokenRecords, token)
      })
      return token
    },

    /** Revokes a token. Succeeds for an unknown id, so that a retry is idempotent. */
    async revoke(id: string): Promise<void> {
      await records.write((batch) => batch.delete(joinTokenRecords, id))
    },

    /**
     * Records a use from an IP address. It goes through the log, so a node that has missed a revocation can't
     * accept the token.
     * @throws `forbidden` if the token is not valid.
     */
    async redeem(id: string, address: string): Promise<void> {
      await records.write((batch) => {
        const used = check(id)
        const usedBy = [...new Set([...used.usedBy, address])].slice(0, addressesMax)
        batch.put(joinTokenRecords, { ...used, usedBy })
      })
    },
  }
}
