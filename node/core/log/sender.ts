import type { Transport } from '#node/core/network/port.ts'
import type { RaftEffects } from '#node/core/raft/types.ts'
import type { LogIndex, MemberId } from '#util/ids.ts'
import { isDamaged } from './checksums.ts'

type Outgoing = RaftEffects['messages'][number]

/**
 * Returns whether the first argument is an append that makes `heartbeat` redundant: it goes to the same
 * member, and its round and commit index are at least as new.
 */
function supersedesHeartbeat({ to, message }: Outgoing, heartbeat: Outgoing): boolean {
  return (
    to === heartbeat.to &&
    message.kind === 'append' &&
    heartbeat.message.kind === 'heartbeat' &&
    message.term === heartbeat.message.term &&
    message.round >= heartbeat.message.round &&
    message.commitIndex >= heartbeat.message.commitIndex
  )
}

/** Splits messages into appends and all others. */
export function partitionAppends(messages: RaftEffects['messages']): [Outgoing[], Outgoing[]] {
  const isAppend = ({ message }: Outgoing): boolean => message.kind === 'append'
  return [messages.filter(isAppend), messages.filter((outgoing) => !isAppend(outgoing))]
}

/**
 * Sends Raft messages. A heartbeat that only announces a new commit index is held until the driver's next
 * cycle, because an append in that cycle may announce it anyway.
 */
export class RaftSender {
  readonly #transport: Transport
  #deferred: Outgoing[] = []

  constructor(transport: Transport) {
    this.#transport = transport
  }

  /**
   * Whether heartbeats are being held back. If so, the Raft driver must run another cycle soon to send them.
   */
  get hasDeferred(): boolean {
    return this.#deferred.length > 0
  }

  /** Sends the deferred heartbeats, except those that an append in `messages` makes redundant. */
  sendDeferred(messages: RaftEffects['messages']): void {
    const waiting = this.#deferred
    this.#deferred = []
    for (const heartbeat of waiting) {
      if (!messages.some((outgoing) => supersedesHeartbeat(outgoing, heartbeat)))
        this.#transport.send(heartbeat.to, heartbeat.message)
    }
  }

  /**
   * Sends the primary's appends before its own write, so that all disks write in parallel (dissertation
   * 10.2.1). Returns the highest index sent, or 0.
   */
  sendAppends(appends: RaftEffects['messages']): LogIndex {
    this.send(appends, false)
    const through = appends.map(({ message }) =>
      message.kind === 'append' ? message.previousIndex + message.entries.length : 0,
    )
    return Math.max(0, ...through)
  }

  /** Sends and flushes the messages. With `defersHeartbeats`, heartbeats are held back. */
  send(messages: RaftEffects['messages'], defersHeartbeats: boolean): void {
    const receivers = new Set<MemberId>()
    for (const outgoing of messages) {
      // Never send a damaged entry. Raft treats the append as lost. Log compaction then deletes the entry, so
      // that the member gets a snapshot instead.
      if (outgoing.message.kind === 'append' && outgoing.message.entries.some(isDamaged)) continue
      if (defersHeartbeats && outgoing.message.kind === 'heartbeat') this.#deferred.push(outgoing)
      else {
        this.#transport.send(outgoing.to, outgoing.message)
        receivers.add(outgoing.to)
      }
    }
    for (const receiver of receivers) this.#transport.flush(receiver)
  }
}
