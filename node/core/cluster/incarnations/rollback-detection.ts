import type { KnownIncarnation, LogEnd } from '#node/core/log/incarnations.ts'
import type { IncarnationId } from '#util/ids.ts'

/** An incarnation (one run of a node's process), as its handshake describes it. */
type HandshakeIncarnation = LogEnd & { readonly starts: number; readonly incarnation: IncarnationId }

/** Compares log positions by term, then by index (Raft paper, section 5.4.1). */
function isEarlier(one: LogEnd, other: LogEnd): boolean {
  return one.lastTerm < other.lastTerm || (one.lastTerm === other.lastTerm && one.lastIndex < other.lastIndex)
}

/**
 * Returns true if a peer's handshake proves that its data directory was rolled back. `known` is the peer's
 * last run that this node has seen. A later run must have a higher start counter, and a log that is at least
 * as long.
 *
 * False proves nothing: the peer must still check that its own data directory records the run `known`.
 */
export function isRolledBack(known: KnownIncarnation, hello: HandshakeIncarnation): boolean {
  if (hello.incarnation === known.id) return false
  return hello.starts <= known.starts || isEarlier(hello, known)
}
