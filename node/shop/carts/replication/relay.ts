import { hash } from 'node:crypto'
import type { z } from 'zod'
import type { RequestOf } from '#node/core/network/messages.ts'
import type { CartContext } from '#node/shop/carts/carts-table.ts'
import { cartPushRpc, cartRelayRpc, type CartTransfer, type Envelope } from '#node/shop/carts/messages.ts'
import { SoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import type { MemberId } from '#util/ids.ts'
import { tryParseJson } from '#util/json.ts'
import type { CartReplicator } from './replicator.ts'

/** RPC options for the last hop of a relay: the message to the member that stores the carts. */
export const lastHopOptions = { timeoutMs: 2_000, lane: 'bulk' } as const
/** Options for the message to the primary. The timeout includes the last hop. */
const firstHopOptions = { timeoutMs: 5_000, lane: 'bulk' } as const

/** Encodes a message, so that the primary can pass it on without parsing it. */
export function seal(message: object): Envelope {
  const content = JSON.stringify(message)
  return { content, digest: hash('sha256', content) }
}

/**
 * Decodes and validates the message in an envelope.
 * @throws `invalid-request`
 */
export function unseal<Message>({ content, digest }: Envelope, schema: z.ZodType<Message>): Message {
  const parsed = hash('sha256', content) === digest ? schema.safeParse(tryParseJson(content)) : null
  if (!parsed?.success) throw invalidRequest('an envelope of carts is damaged')
  return parsed.data
}

/** Sends carts through the primary, which may reach a member that the sender can't. */
export function createCartRelay(
  { log, members, metrics, rpc, selfId }: CartContext,
  replicator: CartReplicator,
) {
  rpc.handle(cartRelayRpc, handleRelay)

  async function handleRelay(from: MemberId, request: RequestOf<typeof cartRelayRpc>): Promise<Envelope> {
    if (request.to === selfId)
      return seal(await replicator.handlePush(from, unseal(request.envelope, cartPushRpc.request)))
    if (!log.isPrimary()) {
      const primary = log.primary()?.id ?? null
      throw new SoukError('no-primary', 'this node is not the primary', { primary }, { retryAfterSeconds: 1 })
    }
    // Fetch the sender's member list first if it is newer. The receiver may ask this node for that list,
    // because the relayed request comes from here.
    await members.learn(request.membersVersion, from)
    return await rpc.request(request.to, cartRelayRpc, request, lastHopOptions)
  }

  return {
    /**
     * Returns the primary to relay through, or null if there is no primary, or it is this node or `member`
     * itself.
     */
    findPrimary(member: MemberId): MemberId | null {
      const primary = log.primary()?.id ?? selfId
      return primary === selfId || primary === member ? null : primary
    },

    /** Like `CartReplicator.send`, but through `primary`. */
    async send(primary: MemberId, to: MemberId, items: readonly CartTransfer[]): Promise<void> {
      metrics.add('cart_syncs_total')
      await replicator.sendWith(to, items, async (push) => {
        const request = { to, membersVersion: push.membersVersion, envelope: seal(push) }
        return unseal(
          await rpc.request(primary, cartRelayRpc, request, firstHopOptions),
          cartPushRpc.response,
        )
      })
    },
  }
}
