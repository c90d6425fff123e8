/**
 * Join tokens, and both sides of the exchange in which a new host gets the cluster's settings. See
 * node/ops/join-tokens.
 */

import { createHmac } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import ipaddr from 'ipaddr.js'
import { z } from 'zod'
import type { NodeApi } from '#node/api.ts'
import type { EnrollmentHandler, requestEnrollment } from '#node/core/network/enrollment.ts'
import { UsageError, type Variables } from '#server/flags/command-line.ts'
import { hostPort, splitHostPort } from '#server/flags/flag-values.ts'
import type { Keyring } from '#server/secrets/keyring.ts'
import type { Logger } from '#util/clock.ts'
import { isSameSecret } from '#util/digest.ts'
import { getErrorMessage, isSoukError, conflict } from '#util/errors.ts'
import { mapFiles, toPortable } from './host-settings.ts'

/** The length of a token's secret in base64url: 132 bits. */
const secretLength = 22
const connectTimeoutMs = 2_500

/**
 * A join token. `cluster` is a prefix of the cluster's id, and `addresses` are the p2p addresses of some
 * members.
 */
export type JoinToken = {
  readonly id: string
  readonly secret: string
  readonly cluster: string
  readonly addresses: readonly string[]
}

function deriveSecrets(keyring: Keyring, id: string): string[] {
  return keyring.sign('join', id).map((signature) => signature.slice(0, secretLength))
}

/** Returns a token as one word that needs no quotes in a shell. */
export function formatJoinToken(
  { id, cluster, addresses }: Omit<JoinToken, 'secret'>,
  keyring: Keyring,
): string {
  const encoded = Buffer.from(addresses.join(',')).toString('base64url')
  // Put the secret last. Its length is fixed, so a token that was cut short while copying is detected.
  return [id, cluster.slice(0, 8), encoded, deriveSecrets(keyring, id)[0]].join('.')
}

/**
 * Parses the result of `formatJoinToken`.
 * @throws UsageError, which does not quote the token.
 */
export function parseJoinToken(text: string): JoinToken {
  const [, id = '', cluster = '', encoded = '', secret = ''] =
    /^([0-9a-f]{12})\.([0-9a-f]{8})\.([\w-]+)\.([\w-]+)$/.exec(text.trim()) ?? []
  const addresses = Buffer.from(encoded, 'base64url').toString().split(',')
  if (secret.length !== secretLength || !z.array(hostPort).safeParse(addresses).success)
    throw new UsageError(
      'TOKEN is incomplete or not a join token; `sudo souk token create` on a member prints one',
    )
  return { id, secret, cluster, addresses }
}

const requestSchema = z.object({
  id: z.string().max(32),
  proof: z.string().max(64),
  /** If set, the host only asks whether the member can connect to these addresses, and doesn't enroll. */
  probes: z.array(hostPort).max(16).nullable(),
})
const responseSchema = z.union([
  z.object({ proof: z.string(), refusal: z.string() }),
  z.object({ proof: z.string(), body: z.unknown() }),
])
const enrollmentSchema = z.object({
  node: z.string(),
  wallMs: z.number(),
  isCopy: z.boolean(),
  /** The IP address from which the request came. */
  observedHost: z.string(),
  members: z.array(
    z.object({ node: z.string(), p2p: hostPort, alive: z.boolean(), replaceable: z.boolean() }),
  ),
  /**
   * The shared settings, by environment variable. A setting that names a file has the file's content instead
   * of its path.
   */
  settings: z.record(z.string(), z.string()),
})
/** The cluster's state and settings, as a member sends them to a new host. */
export type Enrollment = z.infer<typeof enrollmentSchema>

function prove(secret: string, side: 'host' | 'member', binding: string): string {
  return createHmac('sha256', secret).update(`${side} ${binding}`).digest('base64url')
}

/** Returns whether a TCP connection to `HOST:PORT` opens within 2.5 s. */
export async function canConnect(address: string): Promise<boolean> {
  const socket = connect({ ...splitHostPort(address), timeout: connectTimeoutMs })
  const isOpen = await new Promise<boolean>((resolve) => {
    socket.on('connect', () => resolve(true))
    for (const event of ['error', 'timeout']) socket.on(event, () => resolve(false))
  })
  socket.destroy()
  return isOpen
}

/** Returns those of the `HOST:PORT` addresses to which no TCP connection opens. */
export async function findUnreachable(addresses: readonly string[]): Promise<string[]> {
  const results = await Promise.all(addresses.map(canConnect))
  return addresses.filter((_, index) => !results[index])
}

type MemberPorts = {
  readonly api: () => Pick<NodeApi, 'joinTokens' | 'cluster'>
  readonly keyring: Keyring
  readonly logger: Logger
  /** The flags that the node was started with. */
  readonly variables: Variables
}

async function enroll(
  { api, logger, variables }: MemberPorts,
  id: string,
  host: string,
): Promise<Enrollment> {
  const observedHost = ipaddr.process(host).toString()
  await api().joinTokens.redeem(id, observedHost)
  logger.info({ joinTokenId: id, address: observedHost }, 'sending the secrets and settings to a new host')
  const settings = mapFiles(toPortable(variables), (path) => readFileSync(path, 'utf8'))
  return enrollmentSchema.parse({ ...api().cluster.view(), wallMs: Date.now(), observedHost, settings })
}

/**
 * Creates the member's handler of enrollment requests. A request that doesn't prove knowledge of a token's
 * secret gets an empty response, and costs only two HMACs per key of the cluster secret.
 */
export function createEnrollmentHandler(ports: MemberPorts): EnrollmentHandler {
  return async (text, { binding, host }) => {
    const { id, proof: given, probes } = requestSchema.parse(JSON.parse(text))
    const secret = deriveSecrets(ports.keyring, id).find((one) =>
      isSameSecret(given, prove(one, 'host', binding)),
    )
    if (secret === undefined) return JSON.stringify({ proof: '', refusal: '' })
    const proof = prove(secret, 'member', binding)
    try {
      ports.api().joinTokens.check(id)
      const body = probes === null ? await enroll(ports, id, host) : await findUnreachable(probes)
      return JSON.stringify({ proof, body })
    } catch (error) {
      return JSON.stringify({ proof, refusal: isSoukError(error) ? error.message : String(error) })
    }
  }
}

/**
 * Sends a new host's enrollment requests. Each method tries the token's addresses in turn, and if all fail,
 * throws `conflict` with the reason for each.
 */
export function createEnrollmentClient({ id, secret, addresses }: JoinToken, send: typeof requestEnrollment) {
  async function request(probes: readonly string[] | null): Promise<unknown> {
    const reasons: string[] = []
    for (const address of addresses) {
      try {
        const { response, binding } = await send(address, (own) =>
          JSON.stringify({ id, proof: prove(secret, 'host', own), probes }),
        )
        const reply = responseSchema.parse(JSON.parse(response))
        if (!isSameSecret(reply.proof, prove(secret, 'member', binding)))
          reasons.push(`${address}: the join token is mistyped, or belongs to another shop`)
        else if ('refusal' in reply) reasons.push(`${address}: ${reply.refusal}`)
        else return reply.body
      } catch (error) {
        const cause = getErrorMessage(error)
        reasons.push(
          `${address}: no response (${cause}); open this TCP port, and check \`souk status\` there`,
        )
      }
    }
    const remedy = '`sudo souk token create` on a member prints a new token.'
    throw conflict(`no member accepted this host:\n  ${reasons.join('\n  ')}\n${remedy}`)
  }

  return {
    async enroll(): Promise<Enrollment> {
      return enrollmentSchema.parse(await request(null))
    },

    /** Returns those of the `HOST:PORT` addresses to which a member can't connect. */
    async findUnreachable(probes: readonly string[]): Promise<string[]> {
      return z.array(z.string()).parse(await request(probes))
    },
  }
}
