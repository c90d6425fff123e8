import type { GossipVerdict, MessageOf } from '#node/core/network/messages.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import { writeDurably } from '#node/core/sqlite/group-commit.ts'
import { logFailure } from '#util/clock.ts'
import { isSoukError } from '#util/errors.ts'
import { revokedGraceMs, revokedTokensMax, type RevokedToken } from './account.ts'
import type { AccountContext } from './accounts-table.ts'
import { revokeTokens } from './commands.ts'
import { revocationsTopic } from './messages.ts'

const retryDelayMs = 1_000
/**
 * Delay before a node proposes gossiped revocations to the log, in case their sender crashed before doing so.
 */
const fallbackProposeDelayMs = 10_000
const purgeIntervalMs = 600_000
/** Expired token revocations deleted per batch. One batch blocks the event loop for about 20 ms. */
const purgeBatchSize = 5_000
const purgeBatchDelayMs = 1_000
/** A gossiped revocation is ignored as invalid if its token expires more than this far in the future. */
const lifetimeMaxMs = 400 * 86_400_000

/**
 * Spreads single logouts (revoked session tokens) to all nodes, by gossip and through the replicated log. The
 * number of revoked tokens is not limited: each takes 100 bytes until it expires, and creating a session
 * costs more than that.
 */
export function createRevocations(context: AccountContext) {
  const { clock, clusterTime, homes, log, logger, rpc, stores } = context
  const { local } = stores
  let isProposing = false
  /**
   * The id of the last revoked token sent. The next batch starts after it, so that gossip cycles through all
   * uncommitted revocations while there is no primary.
   */
  let cursor = ''
  let isScheduled = false

  rpc.subscribe(revocationsTopic, onGossip)

  /** Gossips the next batch of revoked tokens and proposes it to the log, unless a proposal is in flight. */
  function proposeBatch(): void {
    if (isProposing) return
    const next = local.revocations.listUncommitted(cursor, revokedTokensMax)
    const tokens = next.length > 0 ? next : local.revocations.listUncommitted('', revokedTokensMax)
    cursor = tokens.at(-1)?.id ?? ''
    if (tokens.length === 0) return
    isProposing = true
    rpc.publish(revocationsTopic, { tokens })
    log
      .submit(revokeTokens, { tokens })
      .then(() => onCommitted(tokens))
      .catch((error: unknown) => {
        if (isSoukError(error)) logger.debug({ code: error.code }, 'revocations did not commit; retrying')
        else logger.error({ reason: String(error) }, 'failed to propose revocations; retrying')
        isProposing = false
        schedule(retryDelayMs)
      })
  }

  async function onCommitted(tokens: readonly RevokedToken[]): Promise<void> {
    if (!clock.isStopped) await store(stores, tokens, { isInLog: true })
    if (clock.isStopped) return
    isProposing = false
    proposeBatch()
  }

  function schedule(delayMs: number): void {
    if (isScheduled) return
    isScheduled = true
    clock.timer(delayMs, () => {
      isScheduled = false
      proposeBatch()
    })
  }

  /**
   * Stores token revocations received by gossip, which is faster than the log and works without a primary.
   */
  function onGossip({ tokens }: MessageOf<typeof revocationsTopic>): GossipVerdict {
    const nowMs = clusterTime.nowMs()
    const useful = tokens.filter(
      ({ expiresAtMs }) => expiresAtMs > nowMs && expiresAtMs <= nowMs + lifetimeMaxMs,
    )
    if (useful.length === 0) return 'ignore'
    store(stores, useful, { isInLog: false }).catch(
      logFailure(logger, 'warn', 'failed to store logouts from a peer; the log will deliver them again'),
    )
    schedule(fallbackProposeDelayMs)
    return 'accept'
  }

  return {
    start: (): void => {
      proposeBatch()
      purgeExpired(context)
    },

    /** Resolves once the revocation is durable on this node, then spreads it in the background. */
    async revoke(token: RevokedToken): Promise<void> {
      // An expired token needs no revocation. Compare with the stored cluster time, because `nowMs` is only
      // the wall clock, which may be wrong, until this node has joined the cluster.
      if (token.expiresAtMs <= clusterTime.persistedMs()) return
      await homes.commit.write(() => local.revocations.revoke([token], { isInLog: false }))
      if (!clock.isStopped) proposeBatch()
    },
  }
}

async function store(
  { local }: AccountContext['stores'],
  tokens: readonly RevokedToken[],
  options: { isInLog: boolean },
): Promise<void> {
  await writeDurably(local, () => local.revocations.revoke(tokens, options))
}

function purgeExpired(context: AccountContext): void {
  const { clock, clusterTime, logger, stores } = context
  const beforeMs = clusterTime.persistedMs() - revokedGraceMs
  let dropped = 0
  const drop = (): number => (dropped = stores.local.revocations.dropRevokedBefore(beforeMs, purgeBatchSize))
  if (stores.local.pendingRestart() === null)
    ignoreDiskFull(logger, 'the records of expired logouts are not deleted yet', () =>
      stores.local.transaction(drop, { isFlushed: false }),
    )
  const delayMs = dropped === purgeBatchSize ? purgeBatchDelayMs : purgeIntervalMs
  clock.timer(delayMs, () => purgeExpired(context))
}
