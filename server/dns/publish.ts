import type { Address } from '#node/core/network/address.ts'
import type { ZoneAnswer } from '#node/ops/balancer/port.ts'
import type { Clock, Logger } from '#util/clock.ts'
import { minuteMs } from '#util/durations.ts'
import { Thread } from '#util/thread.ts'
import { ThrottledLog } from '#util/throttled-log.ts'
import { repeatingTask } from '#util/timing.ts'

const publishIntervalMs = 400

/**
 * Runs the name server at `address` in a thread, and keeps its answer current. The port is open only while
 * `readAnswer` returns an answer: a closed port makes a resolver ask the next host at once.
 */
export function publishAnswers(
  context: { readonly clock: Clock; readonly logger: Logger },
  address: Address,
  readAnswer: () => ZoneAnswer | null,
): Thread<ZoneAnswer | null, Map<string, string>> {
  const { clock, logger } = context
  const thread = new Thread<ZoneAnswer | null, Map<string, string>>(
    new URL('./name-server-thread.ts', import.meta.url),
    { workerData: address, idleMs: Infinity },
  )
  const log = new ThrottledLog(logger, 60 * minuteMs, () => clock.monotonicMs())
  let logged = ''
  const publish = async (): Promise<void> => {
    const answer = readAnswer()
    const addresses = answer?.addresses ?? []
    if (addresses.join() !== logged) logger.info({ addresses }, 'giving out these addresses in the DNS')
    logged = addresses.join()
    for (const [host, reason] of await thread.call(answer))
      log.log('warn', { host, reason }, 'cannot serve DNS at an address; retrying', host)
  }
  repeatingTask(context, publishIntervalMs, publish, 'the name server failed; restarting it')
  return thread
}
