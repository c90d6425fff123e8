import type { ResponseOf, Rpc } from '#node/core/network/messages.ts'
import { rethrowUnexpected, type SoukError } from '#util/errors.ts'
import type { MemberId, UserId } from '#util/ids.ts'
import type { HomeContext } from './context.ts'
import { homeAssumeRpc, homeLookupRpc, type HomeAssignment } from './messages.ts'
import { isHigher, type LookupResponse } from './selection.ts'

/** The timeout for asking a member who a user's home server is. A closed port fails at once. */
const lookupTimeoutMs = 500
/** The timeout for appointing a new home server, which includes its write of the assignment to disk. */
const assumeTimeoutMs = 1_000

type LocalAssignments = {
  serverSet(user: UserId): MemberId[]
  assignment(user: UserId): HomeAssignment | null
  isInSet(user: UserId): boolean
}

/** Sends the RPCs that find a user's home server (`home-lookup`) and appoint one (`home-assume`). */
export class HomeLookup {
  readonly #context: HomeContext
  readonly #homes: LocalAssignments

  constructor(context: HomeContext, homes: LocalAssignments) {
    this.#context = context
    this.#homes = homes
  }

  /**
   * Returns whether the failure detector has seen the member and now considers it dead. Always false on a
   * removed node, which gets no heartbeats but still has data to hand off.
   */
  isKnownDead(member: MemberId): boolean {
    const { failureDetector, members, selfId } = this.#context
    if (members.isRemoved(selfId)) return false
    return !failureDetector.alive(member) && failureDetector.get(member) !== null
  }

  /**
   * Asks the user's assigned home server and the other replicas, in parallel, which member is the home
   * server. Skips the `excluded` members. As soon as the assigned home server confirms that it serves the
   * user, this returns without the other responses. The exception is an idle user with `mayMove`, for whom
   * all responses are awaited.
   */
  async queryAll(
    user: UserId,
    excluded: ReadonlySet<MemberId>,
    mayMove: boolean,
  ): Promise<Map<MemberId, LookupResponse>> {
    const { selfId, members } = this.#context
    const own = this.#homes.assignment(user)
    const all = [...new Set([...(own === null ? [] : [own.home]), ...this.#homes.serverSet(user)])]
    const targets = all.filter(
      (member) => member !== selfId && members.get(member) !== null && !excluded.has(member),
    )
    const live = targets.filter((member) => !this.isKnownDead(member))
    const responses = await this.#query(user, live, own, mayMove)
    // If no member responded and this node can't serve the user itself, also query the members that the
    // failure detector considers dead. The detector may be wrong, and the request would fail otherwise.
    if (responses.size > 0 || this.#homes.isInSet(user)) return responses
    const others = targets.filter((member) => !live.includes(member))
    return await this.#query(user, others, own, mayMove)
  }

  #query(
    user: UserId,
    members: readonly MemberId[],
    own: HomeAssignment | null,
    mayMove: boolean,
  ): Promise<Map<MemberId, LookupResponse>> {
    const responses = new Map<MemberId, LookupResponse>()
    return new Promise((resolve, reject) => {
      let waitingFor = members.length
      if (waitingFor === 0) resolve(responses)
      for (const member of members) {
        this.#request(member, homeLookupRpc, { user }, lookupTimeoutMs).then((response) => {
          if (response !== null) responses.set(member, response)
          const isOwnHome = own !== null && own.home === member && response !== null
          const isConfirmed =
            isOwnHome && response.serving && !response.draining && !isHigher(own, response.assignment)
          waitingFor -= 1
          const isMovable = mayMove && response?.isIdle === true
          if ((isConfirmed && !isMovable) || waitingFor === 0) resolve(new Map(responses))
        }, reject)
      }
    })
  }

  /** Asks `assignment.home` to become the user's home server. Returns null if the RPC fails. */
  assume(
    user: UserId,
    assignment: HomeAssignment,
    isNew = false,
  ): Promise<ResponseOf<typeof homeAssumeRpc> | null> {
    return this.#request(
      assignment.home,
      homeAssumeRpc,
      { user, assignment, ...(isNew && { isNew }) },
      assumeTimeoutMs,
    )
  }

  async #request<Request, Response>(
    to: MemberId,
    rpc: Rpc<Request, Response>,
    request: Request,
    timeoutMs: number,
  ) {
    try {
      return await this.#context.rpc.request(to, rpc, request, { timeoutMs })
    } catch (error) {
      rethrowUnexpected(error)
      this.recordFailure(rpc.kind, to, error)
      return null
    }
  }

  /** Counts and logs a failed RPC. */
  recordFailure(kind: string, member: MemberId, error: SoukError): void {
    const { metrics, logger } = this.#context
    metrics.add('peer_requests_failed_total')
    logger.debug({ kind, member, code: error.code, reason: error.message }, 'a peer did not respond')
  }
}
