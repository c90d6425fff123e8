import { hash } from 'node:crypto'
import type { Core } from '#node/core/core.ts'
import { minuteMs } from '#util/durations.ts'
import type { MemberId } from '#util/ids.ts'
import { nested, formatMessage, type Message } from '#util/message.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { every } from '#util/timing.ts'
import { isTroubleKind } from '#util/trouble-kinds.ts'
import type { Trouble } from '#util/troubles.ts'
import { byRank } from './health.ts'
import { localTroublesMax, troublesHeartbeat, troublesRpc, type LocalTroubles } from './messages.ts'

const pollIntervalMs = 1_000
const requestTimeoutMs = 2_000
/**
 * How long a health issue of the whole shop is still listed after the member that reported it (the primary)
 * has gone silent. By then the next primary has found the issue too.
 */
const handOverMs = minuteMs
const none: LocalTroubles = { digest: '', troubles: [] }

function flatten(message: Message) {
  const { id, values } = nested(message)
  const texts = Object.keys(values).map((name) => [name, formatMessage({ id: `{${name}}`, values })] as const)
  return { id, values: Object.fromEntries(texts) }
}

/**
 * Runs this node's local checks, and fetches the results of the other members. A heartbeat carries only a
 * digest, so it stays small however much is wrong.
 */
export function createTroubleExchange(core: Core) {
  const { clock, failedItems, failureDetector, fields, logger, members, nodeConfig, rpc, selfId } = core
  let own = none
  const peers = new Map<MemberId, LocalTroubles>()
  const fetching = new Set<MemberId>()
  const log = new ThrottledLog(logger, minuteMs, () => clock.monotonicMs())

  rpc.handle(troublesRpc, async () => own)
  fields.provide(troublesHeartbeat, () => (own === none ? {} : { troublesDigest: own.digest }))
  failureDetector.received.on((heartbeat, from) => {
    const { troublesDigest } = troublesHeartbeat.read(heartbeat)
    if (troublesDigest === undefined) peers.delete(from)
    else if (troublesDigest !== peers.get(from)?.digest) void fetchFrom(from)
  })
  core.troubles.add(list)
  core.troubles.addLocal(() => failedItems.listTroubles(nodeConfig.node))

  /**
   * Fetches a member's local troubles. If that fails, the member's next heartbeat triggers another attempt.
   */
  async function fetchFrom(id: MemberId): Promise<void> {
    if (fetching.has(id)) return
    fetching.add(id)
    const response = await rpc.tryRequest(id, troublesRpc, {}, { timeoutMs: requestTimeoutMs })
    fetching.delete(id)
    if (response !== null) peers.set(id, response)
  }

  /**
   * Returns the local troubles of all members. A trouble that several members report is listed once, with the
   * first member's wording.
   */
  function list(): Trouble[] {
    if (own === none && peers.size === 0) return []
    const merged = new Map<string, Trouble>()
    for (const { id } of members.list()) {
      const { troubles } = id === selfId ? own : (peers.get(id) ?? none)
      for (const { kind, subject, ...rest } of troubles) {
        if (!isTroubleKind(kind) || (rest.nodes.length > 0 && !failureDetector.alive(id))) continue
        const key = [kind, subject, ...rest.nodes].join(' ')
        merged.getOrInsert(key, { kind, ...rest, ...(subject !== null && { subject }) })
      }
    }
    return [...merged.values()]
  }

  return {
    start(): void {
      every(clock, pollIntervalMs, () => {
        own = runChecks(core, log)
        for (const id of peers.keys())
          if ((failureDetector.lastSeenMs(id) ?? Infinity) > handOverMs) peers.delete(id)
      })
    },
  }
}

function runChecks(core: Core, log: ThrottledLog): LocalTroubles {
  const found = core.troubles.localChecks.flatMap((check) => {
    try {
      return check()
    } catch (error) {
      // Log a check that throws, and continue. A check may read a failed disk, and that must not hide the
      // other troubles.
      log.log('warn', { reason: String(error) }, 'a health check failed')
      return []
    }
  })
  if (found.length === 0) return none
  const troubles = found
    .toSorted(byRank)
    .slice(0, localTroublesMax)
    .map(({ kind, nodes, subject = null, sentence, remedy }) => ({
      kind,
      nodes: [...nodes],
      subject,
      sentence: flatten(sentence),
      remedy: remedy === null ? null : flatten(remedy),
    }))
  return { digest: hash('sha256', JSON.stringify(troubles)).slice(0, 16), troubles }
}
