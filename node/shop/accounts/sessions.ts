import type { CommandDefinition } from '#node/core/log/commands.ts'
import { ignoreDiskFull } from '#node/core/sqlite/disk-full.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import type { AccountContext } from './accounts-table.ts'
import { revokeSessions } from './commands.ts'
import { createRevocations } from './revocations.ts'

/** Characters of the cluster id that go into a session token. */
const clusterPrefixLength = 8

/** Revokes sessions, and tells whether a session is still valid. */
export function createSessions(context: AccountContext) {
  const { log, logger, shop, stores } = context
  const revocations = createRevocations(context)

  /**
   * Proposes a command that revokes an account's sessions, and returns the account's new `sessionsSince`.
   * This node rejects those sessions as soon as the promise resolves. Other nodes reject them once they have
   * fetched the revocation from the replicated log.
   */
  async function endSessions<Body extends { readonly user: UserId }>(
    command: CommandDefinition<never, Body, { sessionsSince: LogIndex }>,
    body: NoInfer<Body>,
  ): Promise<LogIndex> {
    const { sessionsSince } = await log.submit(command, body, { waitLocal: true })
    ignoreDiskFull(logger, 'this node may accept revoked sessions until it has space again', () =>
      stores.local.revocations.revokeBefore(body.user, sessionsSince),
    )
    return sessionsSince
  }

  /** Returns the prefix of the cluster id that new session tokens carry. */
  function getCluster(): string {
    return (stores.local.clusterId() ?? '').slice(0, clusterPrefixLength)
  }

  /**
   * Returns whether session tokens issued under the cluster id `cluster` are valid. `souk recover` and `souk
   * restore` both give the shop a new cluster id. Older tokens stay valid after a recovery. They are invalid
   * after a restore, which loses the logouts made after the backup.
   */
  function acceptsTokensFrom(cluster: string): boolean {
    if (cluster === getCluster()) return true
    const timelines = shop.timelines.all()
    const recoveries = timelines.slice(timelines.findLastIndex(({ isRecovery }) => !isRecovery) + 1)
    return recoveries.some(({ parent }) => parent.startsWith(cluster))
  }

  return {
    endSessions,
    cluster: getCluster,
    start: revocations.start,

    /**
     * Revokes all sessions of the account.
     * @throws `no-primary`, `outcome-unknown`
     */
    async logOutEverywhere(user: UserId): Promise<void> {
      await endSessions(revokeSessions, { user })
    },

    /**
     * Revokes one session. This node rejects the session by the time the promise resolves. Connected nodes
     * reject it within a second, and disconnected nodes after they reconnect.
     */
    async revoke(tokenId: string, expiresAtMs: number): Promise<void> {
      await revocations.revoke({ id: tokenId, expiresAtMs })
    },

    /**
     * Returns whether a session is invalid: logged out, of an erased account, or issued before the shop was
     * restored from a backup. `since` and `cluster` come from the session token.
     */
    isRevoked(session: { id: string; user: UserId; since: LogIndex; cluster?: string | null }): boolean {
      const { cluster = null } = session
      if (cluster !== null && !acceptsTokensFrom(cluster)) return true
      return stores.local.revocations.has(session)
    },
  }
}
