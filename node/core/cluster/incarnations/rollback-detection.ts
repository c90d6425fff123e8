import type { IncarnationId } from '../../../util/ids.ts'
import type { KnownIncarnation, LogEnd } from '../../log/incarnations.ts'

/** An incarnation as described in its handshake. */
type HandshakeIncarnation = LogEnd & { readonly starts: number; readonly life: IncarnationId }

/** Compares log positions by term, then by index (Raft paper, section 5.4.1). */
function isEarlier(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm < other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex < other.lastIndex)
}

/**
 * Returns true if a peer's handshake proves that its data directory was rolled back since its `known` run. False is
 * inconclusive: the peer must still look for that run in its own history.
 */
export function isRolledBack(known: KnownIncarnation, hello: HandshakeIncarnation): boolean {
  if (hello.life === known.id) return false
  return hello.starts <= known.starts || isEarlier(hello, known)
}
