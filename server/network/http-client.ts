/**
 * The client for outgoing HTTP, with SSRF protection: private addresses are blocked unless the operator
 * allows them.
 */

import { lookup as systemLookup, Resolver } from 'node:dns/promises'
import {
  Agent as HttpAgent,
  request as httpRequest,
  type ClientRequest,
  type IncomingMessage,
} from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import { isIP, type LookupFunction } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import ipaddr from 'ipaddr.js'
import { postTimeoutMs, type CheckUrl, type OutgoingPost, type Post } from '#node/shop/webhooks/port.ts'
import { getErrorMessage } from '#util/errors.ts'
import { formatMessage, withValues, type Message } from '#util/message.ts'
import { readPrefix } from '#util/streams.ts'

/** Only this much of a response body is read, for diagnostics. */
const responseSizeBytesMax = 1_024
/** Connection pool limits per receiver. */
const agentOptions = { keepAlive: true, maxSockets: 16, maxFreeSockets: 8, timeout: 2 * postTimeoutMs }
const dnsTimeoutMs = 3_000
const dnsCacheTtlMs = 30_000

const nat64 = ipaddr.IPv6.parseCIDR('64:ff9b::/96')
const globalUnicast = ipaddr.IPv6.parseCIDR('2000::/3')

/**
 * Returns whether an IP address is non-public. IPv4-mapped and NAT64 addresses count as the IPv4 address that
 * they embed.
 */
export function isPrivate(text: string): boolean {
  const address = ipaddr.process(text)
  if (address instanceof ipaddr.IPv4) return address.range() !== 'unicast'
  if (address.match(nat64)) return isPrivate(address.toByteArray().slice(12).join('.'))
  return address.range() !== 'unicast' || !address.match(globalUnicast)
}

type Address = { readonly address: string; readonly family: number }
/** Resolves a host name to its IP addresses. */
export type ResolveHost = (host: string) => Promise<readonly Address[]>

/**
 * Returns a host name resolver that queries DNS directly. It uses `dns.lookup`, which also knows local names,
 * only as a fallback, because that call shares libuv's thread pool with password hashing.
 */
function createSystemResolver(): ResolveHost {
  const resolver = new Resolver({ timeout: dnsTimeoutMs, tries: 1 })
  return async (host) => {
    const queries = [resolver.resolve4(host), resolver.resolve6(host)]
    const addresses = await Promise.all(queries.map((query) => query.catch(() => [])))
    const found = addresses.flat().map((address) => ({ address, family: isIP(address) }))
    return found.length > 0 ? found : await systemLookup(host, { all: true })
  }
}

/** Caches successful lookups. Entries expire, so the rate of requests bounds the cache's size. */
function withDnsCache(findHost: ResolveHost): ResolveHost {
  const cache = new Map<string, ReturnType<ResolveHost>>()
  return (host) =>
    cache.getOrInsertComputed(host, () => {
      const found = findHost(host)
      const forget = (): void => void cache.delete(host)
      found.then(() => setTimeout(forget, dnsCacheTtlMs).unref(), forget)
      return found
    })
}

async function findAddresses(url: URL, findHost: ResolveHost): ReturnType<ResolveHost> {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  return isIP(host) === 0 ? await findHost(host) : [{ address: host, family: isIP(host) }]
}

/** Returns why a request to `url` at these IP addresses is forbidden, or null if it is allowed. */
function findPolicyViolation(url: URL, addresses: readonly Address[], toPrivate: boolean): string | null {
  const isPublic = addresses.some(({ address }) => !isPrivate(address))
  if (!toPrivate && !isPublic && addresses.length > 0)
    return 'it has a private address, which needs --webhooks-to-private-addresses at every node'
  // Require HTTPS outside the operator's own network, because webhook payloads contain customers' personal
  // data.
  if (url.protocol === 'http:' && (isPublic || !toPrivate))
    return 'outside of your own network only https is allowed'
  return null
}

/**
 * Returns a check that applies the policy of `createHttpPoster` without connecting. A name that does not
 * resolve in time passes, since every delivery checks again.
 */
export function createUrlCheck(
  { toPrivate }: { toPrivate: boolean },
  findHost = createSystemResolver(),
): CheckUrl {
  return async (text) => {
    const url = new URL(text)
    const found = findAddresses(url, findHost).catch(() => [])
    const addresses = await Promise.race([found, sleep(2 * dnsTimeoutMs, [], { ref: false })])
    return findPolicyViolation(url, addresses, toPrivate)
  }
}

/** Thrown instead of connecting to an address that the policy forbids. */
export class ForbiddenAddressError extends Error {
  override readonly name = 'ForbiddenAddressError'
}

type RequestOptions = Pick<OutgoingPost, 'headers'> & {
  readonly method: 'GET' | 'POST'
  readonly signal: AbortSignal
  readonly body?: string
}
/**
 * Sends one request, and resolves with the head of the response. It follows no redirect.
 * @throws ForbiddenAddressError
 */
export type Send = (target: URL, options: RequestOptions) => Promise<IncomingMessage>

/** Returns a function that sends requests under the address policy. `toPrivate` allows private addresses. */
export function createSender(toPrivate: boolean, findHost = createSystemResolver()): Send {
  const find = withDnsCache(findHost)
  const agents = { http: new HttpAgent(agentOptions), https: new HttpsAgent(agentOptions) }
  return async (target, { body = '', ...options }) => {
    const found = await findAddresses(target, find)
    const violation = findPolicyViolation(target, found, toPrivate)
    if (violation !== null) throw new ForbiddenAddressError(violation)
    // Connect only to the checked addresses, without a second lookup, to prevent DNS rebinding.
    const addresses = found.filter(({ address }) => toPrivate || !isPrivate(address))
    options.signal.throwIfAborted()
    const lookup = ((_host, { all }, callback) => {
      const [first] = addresses
      if (first === undefined) callback(new Error('the host name does not resolve'), '')
      else if (all) callback(null, [...addresses])
      else callback(null, first.address, first.family)
    }) as LookupFunction
    const begin = (): ClientRequest =>
      target.protocol === 'https:'
        ? httpsRequest(target, { ...options, lookup, agent: agents.https })
        : httpRequest(target, { ...options, lookup, agent: agents.http })
    return await sendRequest(begin, body)
  }
}

/** Runs `work`, and aborts it with an error after `limitMs`, even if it does not observe the signal. */
export async function withDeadline<T>(
  limitMs: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const controller = new AbortController()
  const late = Promise.withResolvers<never>()
  const timer = setTimeout(() => {
    late.reject(new DeadlineError(limitMs))
    controller.abort()
  }, limitMs).unref()
  try {
    return await Promise.race([late.promise, work(controller.signal)])
  } finally {
    clearTimeout(timer)
  }
}

/**
 * Returns a function that sends a POST request. Failures resolve with `status: null`. `toPrivate` allows
 * private addresses.
 */
export function createHttpPoster({ toPrivate }: { toPrivate: boolean }, findHost?: ResolveHost): Post {
  const send = createSender(toPrivate, findHost)
  return async ({ url, headers, body }) => {
    try {
      return await withDeadline(postTimeoutMs, async (signal) => {
        const response = await send(new URL(url), { method: 'POST', headers, body, signal })
        return { status: response.statusCode ?? null, text: await readBodyPrefix(response) }
      })
    } catch (error) {
      return { status: null, text: describeError(error) }
    }
  }
}

/** Sends a request, and retries if a reused keep-alive connection was reset. */
async function sendRequest(begin: () => ClientRequest, body: string): Promise<IncomingMessage> {
  for (;;) {
    const request = begin()
    try {
      return await new Promise((resolve, reject) => {
        request.on('response', resolve)
        request.on('error', reject)
        request.end(body)
      })
    } catch (error) {
      const isClosed = request.reusedSocket && (error as NodeJS.ErrnoException).code === 'ECONNRESET'
      if (!isClosed) throw error
    }
  }
}

/** Reads up to `responseSizeBytesMax` of the body. A longer body closes the connection. */
export async function readBodyPrefix(response: IncomingMessage): Promise<string> {
  return (await readPrefix(response, responseSizeBytesMax)).toString()
}

/** The error with which `withDeadline` rejects. */
export class DeadlineError extends Error {
  readonly reason: Message

  constructor(limitMs: number) {
    const reason = withValues('no response within {count} seconds', { count: limitMs / 1_000 })
    super(formatMessage(reason))
    this.reason = reason
  }
}

/**
 * Returns the error's message. If connecting failed at several addresses, returns the first failure's
 * message.
 */
export function describeError(error: unknown): string {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error
  return getErrorMessage(first)
}

/**
 * Parses a Retry-After header, which holds seconds or a date (RFC 9110, section 10.2.3). Returns 0 if the
 * header is missing or invalid.
 */
export function parseRetryAfterMs(text = ''): number {
  const delayMs = /^\d+$/.test(text) ? Number(text) * 1_000 : Date.parse(text) - Date.now()
  return delayMs > 0 ? Math.min(delayMs, Number.MAX_SAFE_INTEGER) : 0
}
