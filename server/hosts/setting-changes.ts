/**
 * How `souk configure` reaches the other hosts. It calls each member's p2p port, and that node passes the
 * change to a root process on its host. See cli/README.md.
 */

import { once } from 'node:events'
import { readFileSync, statSync } from 'node:fs'
import { connect } from 'node:net'
import { dirname, join } from 'node:path'
import { z } from 'zod'
import type { EnrollmentHandler, requestEnrollment } from '#node/core/network/enrollment.ts'
import type { Keyring } from '#server/secrets/keyring.ts'
import type { Logger } from '#util/clock.ts'
import { getErrorMessage, SoukError, conflict } from '#util/errors.ts'
import { requestSizeBytesMax } from '#util/host-services.ts'

const handOverTimeoutMs = 3_000
const changeId = z.string().regex(/^[0-9a-f]{32}$/)
const variables = z.record(z.string().max(64), z.string())

/**
 * Validates the shape of a change of settings. The process that applies the change must also check the
 * settings' names and values.
 */
export const changeSchema = z.object({
  id: changeId,
  /**
   * The new values, by environment variable. A setting that names a file has the file's content instead of
   * its path. An empty value removes the setting.
   */
  changes: variables,
  /** Whether this change undoes an earlier one. An undo needs no checks. */
  isUndo: z.boolean(),
  skipChecks: z.array(z.string().max(16)).max(16),
  yes: z.boolean(),
})
/** A change of one host's shared settings. */
export type Change = z.infer<typeof changeSchema>

const progressSchema = z.object({
  state: z.enum(['running', 'done', 'failed', 'needs-confirmation']),
  /** What the host has reported so far. After a failure, the last entry says why. */
  lines: z.array(z.string()),
  /** The changes that would undo this change. They are set once it is done. */
  undo: variables,
})
/** A host's progress in applying a change. */
export type Progress = z.infer<typeof progressSchema>

const requestSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('probe') }),
  z.object({ kind: z.literal('submit'), change: changeSchema }),
  z.object({ kind: z.literal('poll'), id: changeId }),
])
const envelopeSchema = z.object({ request: z.string(), signatures: z.array(z.string().max(64)).max(32) })
const responseSchema = z.union([
  z.object({ refusal: z.string() }),
  z.object({ progress: progressSchema.nullable() }),
])

/** Returns the file in which the root process reports on a change. Only root can write there. */
export function getProgressPath(socketPath: string, id: string): string {
  return join(dirname(socketPath), `${id}.json`)
}

type NodePorts = {
  readonly keyring: Keyring
  readonly logger: Logger
  /** `--configure-socket`. */
  readonly socketPath: string | null
}

async function respond(
  { logger, socketPath }: NodePorts,
  request: z.infer<typeof requestSchema>,
  address: string,
): Promise<z.infer<typeof responseSchema>> {
  if (socketPath === null) return { refusal: 'its node is not run by the service of the Debian package' }
  if (statSync(socketPath, { throwIfNoEntry: false }) === undefined)
    return { refusal: 'souk-configure.socket does not run there' }
  if (request.kind === 'poll') {
    const path = getProgressPath(socketPath, request.id)
    if (statSync(path, { throwIfNoEntry: false }) !== undefined)
      return { progress: progressSchema.parse(JSON.parse(readFileSync(path, 'utf8'))) }
  } else if (request.kind === 'submit') {
    const { change } = request
    logger.info({ address, settings: Object.keys(change.changes) }, 'another host changes the settings')
    const socket = connect({ path: socketPath, signal: AbortSignal.timeout(handOverTimeoutMs) })
    await once(socket.end(JSON.stringify(change)), 'finish').finally(() => socket.destroy())
  }
  return { progress: null }
}

/**
 * Creates the node's handler of `souk configure` requests from other hosts. A request must be signed with the
 * cluster secret, or it is refused. The signature covers both peer ids of the connection, so it can't be
 * replayed on another connection.
 */
export function createChangeHandler(ports: NodePorts): EnrollmentHandler {
  return async (text, { binding, host }) => {
    const { request, signatures } = envelopeSchema.parse(JSON.parse(text))
    if (!ports.keyring.verify('configure', `${binding} ${request}`, signatures))
      return JSON.stringify({ refusal: 'it has another cluster secret' })
    const response = await respond(ports, requestSchema.parse(JSON.parse(request)), host).catch(
      (error: unknown) => ({ refusal: `its node can't use souk-configure.socket (${String(error)})` }),
    )
    return JSON.stringify(response)
  }
}

/**
 * Sends the requests of `souk configure` to the other members.
 * @param keyrings the cluster secrets from before and after the change. Requests are signed with both,
 * because a member may have either.
 */
export function createChangeClient(keyrings: readonly Keyring[], send: typeof requestEnrollment) {
  return {
    /**
     * Sends a request to a member. For a `poll` request, returns the change's progress if there is any;
     * otherwise returns null.
     * @throws `conflict` if the request had no effect, or `outcome-unknown` if it was sent but no response
     * came.
     */
    async request(
      { p2p, peerId }: { readonly p2p: string; readonly peerId: string },
      body: z.infer<typeof requestSchema>,
    ): Promise<Progress | null> {
      const request = JSON.stringify(body)
      let isSent = false
      const createRequest = (binding: string): string => {
        // Check the peer's id before sending. The request contains secrets, and another machine may have the
        // member's address by now.
        if (!binding.endsWith(` ${peerId}`)) throw new Error('another node has that address')
        const signatures = keyrings.flatMap((one) => one.sign('configure', `${binding} ${request}`))
        const text = JSON.stringify({ request, signatures })
        if (Buffer.byteLength(text) >= requestSizeBytesMax.configure)
          throw new Error('the files are too large')
        isSent = true
        return text
      }
      const { response } = await send(p2p, createRequest, 'configure').catch((error: unknown) => {
        const cause = getErrorMessage(error)
        throw new SoukError(
          isSent ? 'outcome-unknown' : 'conflict',
          `the request to ${p2p} failed (${cause})`,
        )
      })
      const reply = responseSchema.parse(JSON.parse(response))
      if ('refusal' in reply) throw conflict(reply.refusal)
      return reply.progress
    },
  }
}
