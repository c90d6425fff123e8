/** Posts to programs outside of the cluster, and to no machine inside of the operator's network that was not allowed. */
import { lookup as systemLookup, Resolver } from 'node:dns/promises'
import { Agent as HttpAgent, request as httpRequest } from 'node:http'
import type { ClientRequest, IncomingMessage } from 'node:http'
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https'
import { BlockList, isIP } from 'node:net'
import type { LookupFunction } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { CheckUrl, OutgoingPost, Post, PostAnswer } from '../webhooks/port.ts'

/** The standard for webhooks asks for 15 to 30 seconds. */
const timeoutMs = 15_000
/** The start of an answer says what is wrong. The rest is not read. */
const answerSizeBytesMax = 1_024
/** To one receiver, whatever asks for them. Unused ones are closed soon. */
const connections = { keepAlive: true, maxSockets: 16, maxFreeSockets: 4, timeout: 2 * timeoutMs }
/** A name server that does not answer. */
const nameTimeoutMs = 3_000
/** Many events go to one receiver, one after the other. */
const namesKeptMs = 30_000

/** Networks that are not the Internet (IANA's registries of special addresses). */
const special4 =
  '0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 ' +
  '192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 224.0.0.0/4 240.0.0.0/4'
const special6 =
  '::/96 64:ff9b:1::/48 100::/64 2001::/23 2001:db8::/32 2002::/16 3fff::/20 5f00::/16 fc00::/7 fe80::/9 ff00::/8'

const special = new BlockList()
for (const network of special4.split(' ')) {
  const [address = '', prefix] = network.split('/')
  special.addSubnet(address, Number(prefix), 'ipv4')
  // Networks without IPv4 reach it so (NAT64).
  special.addSubnet(`64:ff9b::${address}`, 96 + Number(prefix), 'ipv6')
}
for (const network of special6.split(' ')) {
  const [address = '', prefix] = network.split('/')
  special.addSubnet(address, Number(prefix), 'ipv6')
}

/** Also of an IPv4 address that is written as IPv6. */
export function isPrivate(address: string): boolean {
  return special.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')
}

type Address = { readonly address: string; readonly family: number }
type FindHost = (host: string) => Promise<readonly Address[]>

/** Asks the name servers, and then the system, which also knows the machine's own names. Its lookups share few threads with passwords. */
function systemNames(): FindHost {
  const resolver = new Resolver({ timeout: nameTimeoutMs, tries: 1 })
  const none = (): string[] => []
  return async (host) => {
    const [four, six] = await Promise.all([
      resolver.resolve4(host).catch(none),
      resolver.resolve6(host).catch(none),
    ])
    const found = [
      ...four.map((address) => ({ address, family: 4 })),
      ...six.map((address) => ({ address, family: 6 })),
    ]
    return found.length > 0 ? found : await systemLookup(host, { all: true })
  }
}

/** Keeps what was found for a while. There are as many names as webhooks. */
function remembering(findHost: FindHost): FindHost {
  const known = new Map<string, ReturnType<FindHost>>()
  return async (host) => {
    const found = known.get(host) ?? findHost(host)
    if (!known.has(host)) {
      known.set(host, found)
      const forget = (): void => void known.delete(host)
      found.then(() => setTimeout(forget, namesKeptMs).unref(), forget)
    }
    return await found
  }
}

async function findAddresses(url: URL, findHost: FindHost): ReturnType<FindHost> {
  const host = url.hostname.replace(/^\[|\]$/g, '')
  return isIP(host) === 0 ? await findHost(host) : [{ address: host, family: isIP(host) }]
}

/** Returns why nothing may be posted to a URL whose host has these addresses, or null. */
function findRefusal(url: URL, addresses: readonly Address[], toPrivate: boolean): string | null {
  const isPublic = addresses.some(({ address }) => !isPrivate(address))
  if (!toPrivate && !isPublic && addresses.length > 0)
    return 'it has a private address, which needs --webhooks-to-private-addresses at every node'
  // The body has names and addresses of customers.
  if (url.protocol === 'http:' && (isPublic || !toPrivate))
    return 'outside of your own network only https is allowed'
  return null
}

/**
 * Returns a check that applies the rules of `outgoingPosts` without connecting. A name that does not resolve in time passes,
 * because it may resolve later. Each delivery checks again.
 */
export function createUrlCheck({ toPrivate }: { toPrivate: boolean }, findHost = systemNames()): CheckUrl {
  return async (text) => {
    const url = new URL(text)
    const found = findAddresses(url, findHost).catch(() => [])
    return findRefusal(
      url,
      await Promise.race([found, sleep(2 * nameTimeoutMs, [], { ref: false })]),
      toPrivate,
    )
  }
}

/** `toPrivate`: the operator allows private addresses. */
export function outgoingPosts({ toPrivate }: { toPrivate: boolean }, findHost = systemNames()): Post {
  const find = remembering(findHost)
  const agents = { http: new HttpAgent(connections), https: new HttpsAgent(connections) }

  async function send({ url, headers, body }: OutgoingPost, signal: AbortSignal): Promise<PostAnswer> {
    const target = new URL(url)
    const found = await findAddresses(target, find)
    const refusal = findRefusal(target, found, toPrivate)
    if (refusal !== null) throw new Error(refusal)
    // The connection is made to one of these, without asking for the name again.
    const addresses = found.filter(({ address }) => toPrivate || !isPrivate(address))
    signal.throwIfAborted()
    const lookup = ((_host, { all }, callback) => {
      const [first] = addresses
      if (first === undefined) callback(new Error('nobody knows this host'), '')
      else if (all === true) callback(null, [...addresses])
      else callback(null, first.address, first.family)
    }) as LookupFunction
    const isSecure = target.protocol === 'https:'
    const options = { method: 'POST', headers, lookup, signal }
    const begin = (): ClientRequest =>
      isSecure
        ? httpsRequest(target, { ...options, agent: agents.https })
        : httpRequest(target, { ...options, agent: agents.http })
    const answer = await answerTo(begin, body)
    return { status: answer.statusCode ?? null, text: await beginningOf(answer) }
  }

  return async (post) => {
    const signal = AbortSignal.timeout(timeoutMs)
    const late = new Promise<never>((_resolve, reject) => {
      signal.addEventListener('abort', () =>
        reject(new Error(`no answer within ${timeoutMs / 1_000} seconds`)),
      )
    })
    try {
      return await Promise.race([late, send(post, signal)])
    } catch (error) {
      return { status: null, text: reasonOf(error) }
    }
  }
}

/** A connection that was kept may close in the very moment in which it is used again. Then another one is made. */
async function answerTo(begin: () => ClientRequest, body: string): Promise<IncomingMessage> {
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

/** An answer that is longer closes its connection. */
async function beginningOf(answer: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  let sizeBytes = 0
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    sizeBytes += chunk.length
    if (sizeBytes >= answerSizeBytesMax) break
  }
  return Buffer.concat(chunks).subarray(0, answerSizeBytesMax).toString()
}

/** Several addresses fail with one error for each. */
function reasonOf(error: unknown): string {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error
  return first instanceof Error ? first.message : String(first)
}
