import type { KnownIncarnation, LogEnd } from '#node/core/log/incarnations.ts'
import type { IncarnationId } from '#util/ids.ts'

/** An incarnation as described in its handshake. */
type HandshakeIncarnation = LogEnd & { readonly starts: number; readonly incarnation: IncarnationId }

/** Compares log positions by term, then by index (Raft paper, section 5.4.1). */
function isEarlier(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm < other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex < other.lastIndex)
}

/**
 * Returns true if a peer's handshake proves that its data directory is older than in `known`, its last known
 * process run. False is inconclusive: the peer must still check that its own data directory records that run.
 */
export function isRolledBack(known: KnownIncarnation, hello: HandshakeIncarnation): boolean {
  if (hello.incarnation === known.id) return false
  return hello.starts <= known.starts || isEarlier(hello, known)
}
