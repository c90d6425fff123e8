import type { IncarnationId } from '../../../util/ids.ts'
import type { KnownIncarnation, LogEnd } from '../../log/incarnations.ts'

/** An incarnation as described in its handshake. */
type HandshakeIncarnation = LogEnd & { readonly starts: number; readonly life: IncarnationId }

/** Compares log positions by term, then by index (Raft paper, section 5.4.1). */
function isEarlier(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm < other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex < other.lastIndex)
}

/**
 * Returns true if the handshake proves a rollback: the sender can't be a successor of the known incarnation. If false, only
 * the sender can tell, by searching its own history for the known incarnation.
 */
export function isRolledBack(known: KnownIncarnation, hello: HandshakeIncarnation): boolean {
  if (hello.life === known.id) return false
  return hello.starts <= known.starts || isEarlier(hello, known)
}
