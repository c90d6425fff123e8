/** Answers a DNS query as an authoritative server for one name (RFC 1035, RFC 2308 and RFC 6891). */

import packet, { type Answer, type OptAnswer, type Question } from 'dns-packet'
import { sampleSize } from 'es-toolkit/array'
import { answerTtlSeconds, nameServersTtlSeconds, type ZoneAnswer } from '#node/ops/balancer/port.ts'

/** The size limit of a query, and of a response over UDP. A larger packet may be fragmented. */
export const packetSizeBytesMax = 1_232
/** The size limit of a response over UDP to a query without EDNS. */
const plainSizeBytesMax = 512
const headerSizeBytes = 12
/** The addresses of one IP version in an answer. With more hosts, each answer has a random choice of them. */
const addressesPerAnswerMax = 4

const rcodes = { noError: 0, formErr: 1, nxDomain: 3, notImp: 4, refused: 5, badVers: 16 }
const responseFlag = 0x8000
const opcodeMask = 0x7800
const echoedFlags = opcodeMask | packet.RECURSION_DESIRED | packet.CHECKING_DISABLED

/** How a query has arrived. `limited-udp` is a query past its network's rate limit. */
export type Channel = 'udp' | 'limited-udp' | 'tcp'

type Query = {
  readonly question: Question
  /** The question as it was sent. The library's text can't express every name, and has to be echoed exactly. */
  readonly questionBytes: Buffer
  readonly edns: OptAnswer | undefined
}

type Reply = { rcode: number; flags?: number; answers?: Answer[]; authorities?: Answer[] }

/** Returns null if the message is not one question, with at most an OPT record. */
function parse(message: Buffer): Query | null {
  // Check the counts before the library allocates a list for each.
  const [questions, answers, authorities, additionals] = [4, 6, 8, 10].map((at) => message.readUInt16BE(at))
  if (questions !== 1 || answers !== 0 || authorities !== 0 || additionals! > 1) return null
  try {
    const decoded = packet.decode(message)
    const edns = decoded.additionals?.[0]
    if (edns !== undefined && (edns.type !== 'OPT' || edns.name !== '.')) return null
    let end = headerSizeBytes
    for (; message[end]! > 0; end += message[end]! + 1) if (message[end]! > 63) return null
    return {
      question: decoded.questions![0]!,
      questionBytes: message.subarray(headerSizeBytes, end + 5),
      edns,
    }
  } catch {
    return null
  }
}

function createSoa(name: string, { zone, nameServers }: ZoneAnswer): Answer {
  // No server transfers the zone, so nothing reads the serial and the first three times. They have the values
  // that checkers of zones expect.
  const times = { refresh: 14_400, retry: 3_600, expire: 1_209_600, minimum: answerTtlSeconds }
  const rname = zone.replace(/^[^.]+/, 'hostmaster')
  return {
    name,
    type: 'SOA',
    ttl: answerTtlSeconds,
    data: { mname: nameServers[0]!, rname, serial: 1, ...times },
  }
}

function listRecords(name: string, type: string, zone: ZoneAnswer): Answer[] {
  switch (type) {
    case 'A':
    case 'AAAA': {
      const all = zone.addresses.filter((address) => address.includes(':') === (type === 'AAAA'))
      const chosen = sampleSize(all, Math.min(all.length, addressesPerAnswerMax))
      return chosen.map((data) => ({ name, type, ttl: answerTtlSeconds, data }))
    }
    case 'NS':
      return zone.nameServers.map((data) => ({ name, type, ttl: nameServersTtlSeconds, data }))
    // A query for all types gets only one set of records (RFC 8482).
    case 'ANY':
    case 'SOA':
      return [createSoa(name, zone)]
    default:
      return []
  }
}

function decide({ question, edns }: Query, zone: ZoneAnswer): Reply {
  if (edns !== undefined && edns.ednsVersion > 0) return { rcode: rcodes.badVers }
  const name = question.name.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase())
  const isOwn = name === zone.zone || name.endsWith(`.${zone.zone}`)
  if (!isOwn || question.class !== 'IN' || question.type === 'AXFR' || question.type === 'IXFR')
    return { rcode: rcodes.refused }
  const answers = name === zone.zone ? listRecords(question.name, question.type, zone) : []
  return {
    rcode: name === zone.zone ? rcodes.noError : rcodes.nxDomain,
    flags: packet.AUTHORITATIVE_ANSWER,
    answers,
    authorities: answers.length > 0 ? [] : [createSoa(zone.zone, zone)],
  }
}

function encode(message: Buffer, query: Query | null, { rcode, flags = 0, ...records }: Reply): Buffer {
  const opt = { name: '.', type: 'OPT', udpPayloadSize: packetSizeBytesMax, ednsVersion: 0 } as const
  const dnssecFlags = { flags: (query?.edns?.flags ?? 0) & packet.DNSSEC_OK, flag_do: false }
  const encoded = packet.encode({
    id: message.readUInt16BE(0),
    type: 'response',
    flags: (message.readUInt16BE(2) & echoedFlags) | flags | (rcode & 0xf),
    ...records,
    additionals: query?.edns ? [{ ...opt, ...dnssecFlags, extendedRcode: rcode >> 4, options: [] }] : [],
  })
  if (query === null) return encoded
  // Insert the question. That moves the records, which is safe because the library compresses no names.
  encoded.writeUInt16BE(1, 4)
  const [header, rest] = [encoded.subarray(0, headerSizeBytes), encoded.subarray(headerSizeBytes)]
  return Buffer.concat([header, query.questionBytes, rest])
}

/**
 * Returns the response to a message, or null if the message is no query. Responding to a response could make
 * two servers send packets to each other forever.
 *
 * Past the rate limit, the response is truncated, and so no larger than the query. A forged query then gains
 * its sender nothing, and the real resolver at that address asks again over TCP.
 */
export function respond(message: Buffer, zone: ZoneAnswer, channel: Channel): Buffer | null {
  if (message.length < headerSizeBytes || message.readUInt16BE(2) & responseFlag) return null
  const query = message.length > packetSizeBytesMax ? null : parse(message)
  if (message.readUInt16BE(2) & opcodeMask) return encode(message, query, { rcode: rcodes.notImp })
  if (query === null) return encode(message, null, { rcode: rcodes.formErr })
  const reply = decide(query, zone)
  const flags = (reply.flags ?? 0) | packet.TRUNCATED_RESPONSE
  const truncate = (): Buffer => encode(message, query, { rcode: reply.rcode, flags })
  if (channel === 'limited-udp') return truncate()
  const response = encode(message, query, reply)
  const offeredBytes = Math.max(plainSizeBytesMax, query.edns?.udpPayloadSize ?? 0)
  const fits = channel === 'tcp' || response.length <= Math.min(offeredBytes, packetSizeBytesMax)
  return fits ? response : truncate()
}
