/** Changes the shared settings of the other members' hosts, through their nodes. */

import { randomBytes } from 'node:crypto'
import { CliError, ConfirmationRequiredError } from '#cli/errors.ts'
import { slowPollIntervalMs, waitUntil } from '#cli/wait.ts'
import type { MemberStatus } from '#node/ops/monitoring/status.ts'
import { createChangeClient, type Progress } from '#server/hosts/setting-changes.ts'
import { requestEnrollment } from '#server/offline.ts'
import type { Keyring } from '#server/secrets/keyring.ts'
import { getErrorMessage, hasErrorCode, rethrowUnexpected } from '#util/errors.ts'
import type { ChangeOptions } from './change.ts'
import type { Changes } from './host.ts'
import type { Machine } from './machine.ts'

/**
 * How long a host may go without reporting progress. It is enough to wait for the restart lease, fail to
 * start, and roll back.
 */
const silenceMsMax = 6 * 60_000
/** How long a host may take to begin a submitted change, if its node responds to polls. */
const beginMsMax = 60_000

/**
 * Applies settings changes to the hosts of the other cluster members.
 * @param locate looks up a member's current status, including its address. A settings change may move the
 * member to another port.
 */
export function connectOtherHosts(
  machine: Machine,
  keyrings: readonly Keyring[],
  locate: (member: MemberStatus) => Promise<MemberStatus>,
) {
  const client = createChangeClient(keyrings, requestEnrollment)

  /**
   * Polls and prints the progress of change `id` on a member's host until the change ends. Failed polls are
   * tolerated, because the member's node does not respond while it restarts.
   */
  async function follow(member: MemberStatus, id: string): Promise<Progress> {
    let progress = null as Progress | null
    let heardAtMs = performance.now()
    const poll = async (): Promise<boolean> => {
      const request = client.request(await locate(member), { kind: 'poll', id })
      const next = await request.catch((error: unknown) => {
        rethrowUnexpected(error)
      })
      const silentMs = performance.now() - heardAtMs
      if (!next) return silentMs > (next === null ? beginMsMax : silenceMsMax)
      // Remove control characters: the lines come from another machine, and are printed to a terminal.
      const lines = next.lines.map((line) => line.replaceAll(/(?!\n)\p{Cc}/gu, ' '))
      const hasFailed = next.state !== 'running' && next.state !== 'done'
      const news = lines.slice(progress?.lines.length ?? 0, hasFailed ? -1 : undefined)
      for (const line of news) machine.report(`${member.node}: ${line}`)
      if (news.length > 0) heardAtMs = performance.now()
      progress = { ...next, lines }
      return next.state !== 'running' || (news.length === 0 && silentMs > silenceMsMax)
    }
    await waitUntil(poll, 4 * silenceMsMax, 2 * slowPollIntervalMs)
    if (progress !== null && progress.state !== 'running') return progress
    throw new CliError(
      `${member.node} did not report the result, so it may have the old or the new settings. ` +
        "On that host, run: sudo journalctl -u souk -u 'souk-configure@*'",
    )
  }

  return {
    /** Returns why a member's host can't be changed from here, or null if it can. */
    async findObstacle(member: MemberStatus): Promise<string | null> {
      try {
        await client.request(member, { kind: 'probe' })
        return null
      } catch (error) {
        rethrowUnexpected(error)
        return member.alive ? error.message : `it is out of contact, and ${error.message}`
      }
    },

    /**
     * Changes a member's host, and returns the previous values, with which the change can be rolled back.
     * @throws CliError or ConfirmationRequiredError, whose message names the member.
     */
    async change(member: MemberStatus, changes: Changes, options: ChangeOptions): Promise<Changes> {
      const { isUndo = false, skipChecks, yes } = options
      const change = {
        id: randomBytes(16).toString('hex'),
        changes,
        isUndo,
        skipChecks: skipChecks ?? [],
        yes,
      }
      try {
        await client.request(await locate(member), { kind: 'submit', change })
      } catch (error) {
        if (!hasErrorCode(error, 'outcome-unknown'))
          throw new CliError(`${member.node}: ${getErrorMessage(error)}`)
      }
      const { state, lines, undo } = await follow(member, change.id)
      if (state === 'done') return undo
      const message = `${member.node}: ${lines.at(-1)}`
      throw state === 'needs-confirmation' ? new ConfirmationRequiredError(message) : new CliError(message)
    },
  }
}
