/**
 * Runs delivery attempts on other members, so that the primary only decides what is due. The primary assigns
 * an event to a member (the sender). The sender renders the message, asks the primary for permission to
 * transmit it (a permit), transmits it, and reports the result.
 */

import { sumBy } from 'es-toolkit/math'
import { z } from 'zod'
import { checkTimeoutMs as fenceTimeoutMs } from '#node/core/cluster/timelines/hold.ts'
import type { Core } from '#node/core/core.ts'
import { rpc } from '#node/core/network/messages.ts'
import { feedEventSchema, type FeedEvent } from '#node/shop/events/event.ts'
import type { EventFeed } from '#node/shop/events/feed.ts'
import { isSoukError } from '#util/errors.ts'
import { invalidRequest } from '#util/field-errors.ts'
import { compiled, text } from '#util/id-schemas.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { afterBurst, pause, yieldToEventLoop } from '#util/timing.ts'
import { readerNamePattern } from './delivery.ts'

/**
 * How long a sender may take to render a message. It is long, because a PDF attachment may have to wait for
 * other PDFs to be rendered.
 */
const prepareTimeoutMs = 120_000
/** A sender may start transmitting only within this time after it requested the permit. */
const permitLifetimeMs = 3_000
/** How long a node that is shutting down waits for its delivery attempts to finish. */
const finishTimeoutMs = 2_000

/** Defines the two RPCs of a channel's attempts. `result` is what a sender reports about a transmission. */
export function defineSenderRpcs<Result extends object>(channel: string, result: z.ZodType<Result>) {
  const id = text().max(60)
  return {
    /** The primary assigns an attempt to a sender. The response is sent when the attempt has ended. */
    assign: rpc(`${channel}-assign`, {
      request: z.object({
        id,
        reader: text().regex(readerNamePattern),
        /** The sender validates the fields that modules add. */
        event: feedEventSchema.loose(),
        settingsRevision: z.int().min(0),
      }),
      response: z.object({ result: z.union([z.enum(['skipped', 'declined']), result]) }),
    }),
    /** The sender asks the primary for permission to transmit, once the message is rendered. */
    permit: rpc(`${channel}-permit`, {
      request: z.object({ id, recipient: text().max(1_000) }),
      response: z.object({ isGranted: z.boolean() }),
    }),
  }
}

/**
 * A rendered message that is ready to be sent. `transmit` never rejects. `recipient` is the key for rate
 * limits, such as the email address.
 */
export type Prepared<Result> = { readonly recipient: string; transmit(): Promise<Result> }

/** The part of a channel that makes attempts. */
export type SendingChannel<Result extends object> = {
  readonly rpcs: ReturnType<typeof defineSenderRpcs<Result>>
  /** The longest that `transmit` takes. */
  readonly transmitTimeoutMs: number
  /**
   * Returns whether this node is configured to send on the primary's behalf, for example whether it has an
   * SMTP server. Without this method, every node is.
   */
  canSend?(): boolean
  /**
   * Renders a message on the sender, without side effects. Instead of a message it may return a final result
   * for the attempt, `skipped` if there is nothing to send, or `declined` to leave the attempt to another
   * member.
   */
  prepare(reader: string, event: FeedEvent): Promise<Prepared<Result> | Result | 'skipped' | 'declined'>
  /**
   * Runs on the primary before a transmission. Returns null to allow the transmission. To refuse it, returns
   * the result to record for the attempt.
   */
  admit?(reader: string, event: FeedEvent, recipient: string): Result | null
}

/** The dependencies of both sides of an attempt. */
export type SenderContext = Core & {
  readonly feed: EventFeed
  readonly records: {
    newestRevision(): LogIndex
    newestBuiltInRevision(): LogIndex
    waitForRevision(revision: LogIndex): Promise<void>
  }
}

/**
 * How an attempt ended, if not with a result:
 *
 * - `skipped`: there was nothing to send.
 * - `lost`: the sender declined or disappeared. The event needs another attempt.
 * - `revoked`: the primary refused permission to transmit. The event needs another attempt.
 */
export type Ending<Result> = Result | 'skipped' | 'lost' | 'revoked'

type Assignment<Result> = {
  readonly sender: MemberId
  readonly reader: string
  readonly event: FeedEvent
  /** The value of `readVersion` when the event was loaded. */
  readonly version: string
  /**
   * Set once the permit is granted. `endsAtMs` is the monotonic time after which the sender can't be
   * transmitting any more.
   */
  permit: { readonly recipient: string; readonly endsAtMs: number } | null
  readonly resolve: (ending: Ending<Result>) => void
}

/** The primary's side of attempts: it assigns them, and grants their permits. */
export function createSenders<Result extends object>(
  context: SenderContext,
  channel: SendingChannel<Result>,
) {
  const { clock, failureDetector, incarnationId, log, records, rpc: router, shop } = context
  const assignments = new Map<string, Assignment<Result>>()
  let assignedCount = 0

  router.handle(channel.rpcs.permit, async (from, { id, recipient }) => ({
    isGranted: decide(from, id, recipient),
  }))

  function end(id: string, ending: Ending<Result>): void {
    assignments.get(id)?.resolve(ending)
    assignments.delete(id)
  }

  /**
   * Returns a value that changes whenever an already rendered message must no longer be sent: when the
   * primary's term ends, personal data is erased, or a setting or other built-in record changes.
   */
  function readVersion(): string {
    return `${log.primaryTerm()} ${shop.erasedIndex()} ${records.newestBuiltInRevision()}`
  }

  function decide(from: MemberId, id: string, recipient: string): boolean {
    const assignment = assignments.get(id)
    if (assignment?.sender !== from || assignment.permit !== null) return false
    const { reader, event, version } = assignment
    const isCurrent = log.isExclusivePrimary() && version === readVersion()
    const refusal = isCurrent ? (channel.admit?.(reader, event, recipient) ?? null) : 'revoked'
    const durationMs = permitLifetimeMs + fenceTimeoutMs + channel.transmitTimeoutMs
    if (refusal === null) assignment.permit = { recipient, endsAtMs: clock.monotonicMs() + durationMs }
    else end(id, refusal)
    return refusal === null
  }

  return {
    /** Returns how many attempts a member is making. */
    countAttempts: (sender: MemberId): number =>
      sumBy([...assignments.values()], (one) => Number(one.sender === sender)),

    /**
     * Makes the member `sender` perform one delivery attempt, and returns how it ended. `recipient` is null
     * if the primary never permitted the transmission.
     *
     * The caller must load `event` in the same turn of the event loop, so that the event is as current as the
     * `readVersion` value that is stored here.
     */
    async run(sender: MemberId, reader: string, event: FeedEvent) {
      const { rpcs, transmitTimeoutMs } = channel
      const id = `${incarnationId} ${(assignedCount += 1)}`
      const { promise, resolve, reject } = Promise.withResolvers<Ending<Result>>()
      const version = readVersion()
      const assignment: Assignment<Result> = { sender, reader, event, version, permit: null, resolve }
      assignments.set(id, assignment)
      const request = { id, reader, event, settingsRevision: records.newestRevision() }
      const options = { timeoutMs: prepareTimeoutMs + transmitTimeoutMs, lane: 'bulk' } as const
      router.request(sender, rpcs.assign, request, options).then(
        ({ result }) => end(id, result === 'declined' ? 'lost' : result),
        (error: unknown) => {
          if (!isSoukError(error)) reject(error)
          // The request failed, so count the attempt as lost, unless the sender already has permission to
          // transmit. Such a sender may still be transmitting, so `expire` ends its attempt later, once the
          // transmission must be over.
          else if (assignment.permit === null) end(id, 'lost')
        },
      )
      return { ending: await promise, recipient: assignment.permit?.recipient ?? null }
    },

    /**
     * Ends the attempts of senders that have disappeared. An attempt with a permit ends only when its sender
     * can't be transmitting any more. Otherwise its message could arrive after a later message about the same
     * subject.
     */
    expire(): void {
      for (const [id, { sender, permit }] of assignments) {
        const absence = failureDetector.absence(sender)
        const hasExited = absence === 'dead' || absence === 'stopped'
        const isLost = permit === null ? absence !== null : hasExited || clock.monotonicMs() > permit.endsAtMs
        if (isLost) end(id, 'lost')
      }
    },
  }
}

/** The object that `createSenders` returns. */
export type Senders<Result extends object> = ReturnType<typeof createSenders<Result>>

/** Returns the other members that may send, always in the same order. */
export function listOtherSenders({ failureDetector, members }: Core): MemberId[] {
  return failureDetector
    .livePeers()
    .filter((id) => members.get(id)?.draining === false && !failureDetector.isSlow(id))
}

/**
 * The sender's side of attempts: it makes those that the primary assigns to this node. Returns a function
 * that declines further attempts, and waits briefly for those that this node is making.
 */
export function serveAttempts<Result extends object>(
  context: SenderContext,
  channel: SendingChannel<Result>,
): () => Promise<void> {
  const { clock, feed, readiness, records, rpc: router, selfId } = context
  /** The attempts that this node is making on behalf of the primary. */
  const running = new Set<Promise<unknown>>()
  let isStopping = false

  router.handle(channel.rpcs.assign, async (from, { id, reader, event, settingsRevision }) => {
    if (from === selfId) return { result: await runAttempt(from, id, reader, event) }
    const { data } = compiled(feed.eventSchema).safeParse(event)
    if (data === undefined) throw invalidRequest('not a valid event')
    if (!(await prepareToSend(settingsRevision)) || isStopping) return { result: 'declined' }
    const attempt = runAttempt(from, id, reader, data)
    running.add(attempt)
    return { result: await attempt.finally(() => running.delete(attempt)) }
  })

  /**
   * Returns whether this node is ready to send, and has the settings revision that the primary had. If its
   * settings are older, it first waits briefly for the newer ones.
   */
  async function prepareToSend(settingsRevision: LogIndex): Promise<boolean> {
    if (readiness.reason() !== null || channel.canSend?.() === false) return false
    if (records.newestRevision() < settingsRevision) await records.waitForRevision(settingsRevision)
    return records.newestRevision() >= settingsRevision
  }

  async function runAttempt(
    primary: MemberId,
    id: string,
    reader: string,
    event: FeedEvent,
  ): Promise<Result | 'skipped' | 'declined'> {
    const prepared = await channel.prepare(reader, event)
    if (typeof prepared === 'string' || !('transmit' in prepared)) return prepared
    const askedAtMs = clock.monotonicMs()
    const request = { id, recipient: prepared.recipient }
    const options = { timeoutMs: permitLifetimeMs }
    const permit = await router.tryRequest(primary, channel.rpcs.permit, request, options)
    // Check the permit's age explicitly. If this process was paused, an old response can be handled before
    // the request's timeout fires.
    const isValid = permit?.isGranted === true && clock.monotonicMs() - askedAtMs < permitLifetimeMs
    return isValid ? await prepared.transmit() : 'declined'
  }

  return async () => {
    isStopping = true
    if (running.size === 0) return
    await Promise.race([Promise.allSettled(running), pause(clock, finishTimeoutMs)])
    // Let the responses with the results be written to the network before the connections close.
    await yieldToEventLoop(clock)
    await new Promise<void>((resolve) => afterBurst(clock, resolve))
  }
}
