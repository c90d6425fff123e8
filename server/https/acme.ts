/** Orders certificates with `acme-client`, which a node loads only when it orders one. */

import { generateKeyPairSync, hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client, Order, axios } from 'acme-client'
import { z } from 'zod'
import {
  orderTimeoutMs,
  type AcmeClient,
  type Certificate,
  type OrderFailure,
  type RenewalInfo,
} from '#node/ops/certificates/port.ts'
import { DeadlineError, describeError, parseRetryAfterMs, withDeadline } from '#server/network/http-client.ts'
import { readAtMost } from '#util/streams.ts'
import { exponentialDelayMs } from '#util/timing.ts'
import { getCertificateId, parseCertificate } from './certificate.ts'

/** The size limit of a CA's response. The largest real response is a certificate chain of about 4 kB. */
const responseSizeBytesMax = 64 * 1024
const pollDelay = { minMs: 250, maxMs: 4_000 }
const renewalInfoTimeoutMs = 10_000

const problemSchema = z.object({ detail: z.string() })
const directorySchema = z.object({ renewalInfo: z.url() })
const instantMs = z.iso.datetime({ offset: true }).transform((instant) => Date.parse(instant))
const renewalInfoSchema = z.object({
  suggestedWindow: z.object({ start: instantMs, end: instantMs }).refine(({ start, end }) => start < end),
  explanationURL: z.url().max(500).optional().catch(undefined),
})

type AcmeOptions = {
  readonly directoryUrl: string
  readonly email: string | null
  readonly timeoutMs?: number
}
type OrderOptions = AcmeOptions & { readonly name: string; readonly replacedChain: string | undefined }

function generateKey() {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const { crv, kty, x, y } = publicKey.export({ format: 'jwk' })
  const thumbprint = hash('sha256', JSON.stringify({ crv, kty, x, y }), 'base64url')
  return { key: privateKey.export({ type: 'pkcs8', format: 'pem' }), thumbprint }
}

async function readText({ body }: Response): Promise<string> {
  const bytes = await readAtMost(body ?? [], responseSizeBytesMax)
  if (bytes === null) throw new Error('the response of the CA is too large')
  return bytes.toString()
}

async function send(url: string, options: RequestInit) {
  const response = await fetch(url, { ...options, redirect: 'error' }).catch((error: Error) => {
    throw new Error(`no connection to ${new URL(url).host}: ${describeError(error.cause ?? error)}`, {
      cause: error,
    })
  })
  const retryAfterMs = parseRetryAfterMs(response.headers.get('retry-after') ?? '')
  return { response, data: await readText(response), retryAfterMs }
}

/**
 * Asks the CA when a certificate should be renewed (RFC 9773). This uses plain `fetch`, because `acme-client`
 * doesn't support renewal information, and the two requests need no signature.
 */
async function fetchRenewalInfo(options: AcmeOptions, chain: string): Promise<RenewalInfo> {
  let retryAfterMs = 0
  const get = async (url: string): Promise<unknown> => {
    const sent = await withDeadline(options.timeoutMs ?? renewalInfoTimeoutMs, (signal) =>
      send(url, { headers: { 'User-Agent': 'souk' }, signal }),
    )
    const { status, ok } = sent.response
    retryAfterMs = sent.retryAfterMs
    if (status === 429 || status >= 500) throw new Error(`the CA responded with status ${status}`)
    return ok ? JSON.parse(sent.data) : null
  }
  try {
    const base = directorySchema.safeParse(await get(options.directoryUrl)).data?.renewalInfo
    const id = getCertificateId(chain)
    if (base === undefined || id === null) return { window: null, retryAfterMs }
    const info = renewalInfoSchema.safeParse(await get(`${base.replace(/\/$/, '')}/${id}`)).data
    if (info === undefined) return { window: null, retryAfterMs }
    const { start: startMs, end: endMs } = info.suggestedWindow
    return { window: { startMs, endMs }, explanationUrl: info.explanationURL, retryAfterMs }
  } catch (error) {
    return { window: null, retryAfterMs, error: describeError(error) }
  }
}

/** One order, from the account to the certificate (RFC 8555, section 7.1). */
class OrderRun {
  readonly #options: OrderOptions
  #kind: OrderFailure['kind'] = 'other'
  /**
   * Details of the CA's latest response. They are recorded here because the library's errors carry only a
   * message.
   */
  #last = { isError: false, problem: '', retryAfterMs: 0 }
  /** What to report if the time runs out, while the CA says that it is still validating. */
  #pendingReason: string | null = null

  constructor(options: OrderOptions) {
    this.#options = options
  }

  async run(accountKey: string, signal: AbortSignal): Promise<Certificate> {
    const { directoryUrl, name } = this.#options
    const { default: acme } = await import('acme-client')
    acme.axios.defaults.adapter = this.#createAdapter(signal)
    const client = new acme.Client({ directoryUrl, accountKey })
    await this.#logIn(client)
    const order = await this.#create(client)
    await this.#authorize(client, order, signal)
    const { key } = generateKey()
    const [, request] = await acme.crypto.createCsr({ altNames: [name] }, key)
    const finalized = await this.#poll(client, await client.finalizeOrder(order, request), signal)
    if (finalized.status !== 'valid')
      throw new Error(problemSchema.safeParse(finalized.error).data?.detail ?? 'the CA refused the order')
    return parseCertificate(await client.getCertificate(finalized), key, name)
  }

  toFailure(error: unknown): OrderFailure {
    const { isError, retryAfterMs } = this.#last
    const reason = (error instanceof DeadlineError ? this.#pendingReason : null) ?? describeError(error)
    return { error: reason, kind: this.#kind, retryAfterMs: isError ? retryAfterMs : 0 }
  }

  /**
   * Returns an HTTP adapter for the library that obeys `signal`. The default adapter has no time limit, and
   * sleeps for as long as Retry-After says.
   */
  #createAdapter(signal: AbortSignal): NonNullable<typeof axios.defaults.adapter> {
    return async (config) => {
      const { url = '', method = 'get', data: body = null } = config
      const headers = {
        'Content-Type': 'application/jose+json',
        'User-Agent': `souk ${String(config.headers['User-Agent'])}`,
      }
      const { response, data, retryAfterMs } = await send(url, { method, headers, body, signal })
      this.#last = {
        isError: !response.ok,
        problem: /urn:ietf:params:acme:error:(\w+)/.exec(data)?.[1] ?? '',
        retryAfterMs,
      }
      const { status, statusText } = response
      return { config, data, status, statusText, headers: Object.fromEntries(response.headers) }
    }
  }

  /** Finds the key's account, or creates it. */
  async #logIn(client: Client): Promise<void> {
    const { email } = this.#options
    const details = email === null ? {} : { contact: [`mailto:${email}`] }
    try {
      await client.createAccount({ onlyReturnExisting: true, ...details })
    } catch (error) {
      if (this.#last.problem === 'unauthorized') this.#kind = 'account'
      if (this.#last.problem !== 'accountDoesNotExist') throw error
      await client.createAccount({ termsOfServiceAgreed: true, ...details })
    }
  }

  /**
   * Creates the order. For a renewal, it names the certificate being replaced, which exempts the order from
   * Let's Encrypt's rate limits.
   */
  async #create(client: Client): Promise<Order> {
    const { name, replacedChain } = this.#options
    const plain = { identifiers: [{ type: 'dns', value: name }] }
    const renewal = { ...plain, replaces: replacedChain && getCertificateId(replacedChain) }
    if (!renewal.replaces) return await client.createOrder(plain)
    try {
      return await client.createOrder(renewal)
    } catch (error) {
      const { isError, problem, retryAfterMs } = this.#last
      if (!isError || problem === 'rateLimited' || retryAfterMs > 0) throw error
      // Retry without naming the old certificate. The CA refuses `replaces` if an interrupted order has
      // already named that certificate, or if it belongs to a former account.
      return await client.createOrder(plain)
    }
  }

  async #authorize(client: Client, order: Order, signal: AbortSignal): Promise<void> {
    if (order.status === 'ready') return
    const fetchChallenge = async () =>
      (await client.getAuthorizations(order))[0]?.challenges.find(({ type }) => type === 'http-01')
    const challenge = await fetchChallenge()
    if (challenge === undefined) throw new Error('the CA offers no HTTP-01 challenge')
    this.#kind = 'validation'
    if (challenge.status === 'pending') await client.completeChallenge(challenge)
    const fetchError = async () => problemSchema.safeParse((await fetchChallenge())?.error).data?.detail
    // Some CAs, such as Caddy's and Vault's, don't fail an order when they can't reach the shop. They keep
    // trying, and meanwhile report their latest error in the challenge (RFC 8555, section 8.2).
    const { status } = await this.#poll(client, order, signal, async () => {
      const detail = await fetchError()
      this.#pendingReason = `the validation is still pending${detail ? ` (${detail})` : ''}`
    })
    this.#pendingReason = null
    if (status !== 'ready') throw new Error((await fetchError()) ?? 'the validation failed')
    this.#kind = 'other'
  }

  /** Returns the order once the CA has finished working on it. Calls `beforeWait` before each pause. */
  async #poll(
    client: Client,
    first: Order,
    signal: AbortSignal,
    beforeWait?: () => Promise<void>,
  ): Promise<Order> {
    let order = first
    for (let round = 1; ['pending', 'processing'].includes(order.status); round += 1) {
      const delayMs = Math.max(exponentialDelayMs(round, pollDelay), this.#last.retryAfterMs)
      await beforeWait?.()
      await sleep(Math.min(pollDelay.maxMs, delayMs), null, { signal })
      order = await client.getOrder(order)
    }
    return order
  }
}

/**
 * Returns an ACME client. A process may run one order at a time, because the library's transport is global.
 */
export function createAcmeClient(options: AcmeOptions): AcmeClient {
  return {
    directoryUrl: options.directoryUrl,
    createAccountKey: generateKey,
    fetchRenewalInfo: (chain) => fetchRenewalInfo(options, chain),
    order: async (accountKey, name, replacedChain) => {
      const order = new OrderRun({ ...options, name, replacedChain })
      const issued = withDeadline(options.timeoutMs ?? orderTimeoutMs, (signal) =>
        order.run(accountKey, signal),
      )
      return await issued.catch((error: unknown) => order.toFailure(error))
    },
  }
}
