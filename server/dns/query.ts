import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import { isIPv6 } from 'node:net'
import packet, { type DecodedPacket, type Question } from 'dns-packet'
import type { Address } from '#node/core/network/address.ts'
import { packetSizeBytesMax } from './respond.ts'

const timeoutMs = 2_000

/**
 * Asks one name server over UDP, without recursion. Unlike `node:dns`, it also returns a referral. Returns
 * null if no complete response arrives within two seconds.
 */
export async function queryServer(
  { host, port }: Address,
  question: Question,
): Promise<DecodedPacket | null> {
  const socket = createSocket(isIPv6(host) ? 'udp6' : 'udp4')
  const signal = AbortSignal.timeout(timeoutMs)
  const id = randomInt(0x1_0000)
  const edns = {
    udpPayloadSize: packetSizeBytesMax,
    extendedRcode: 0,
    ednsVersion: 0,
    flags: 0,
    flag_do: false,
  }
  const additionals = [{ name: '.', type: 'OPT' as const, ...edns, options: [] }]
  try {
    socket.connect(port, host)
    await once(socket, 'connect', { signal })
    socket.send(packet.encode({ id, type: 'query', questions: [question], additionals }))
    for await (const [message] of on(socket, 'message', { signal }) as AsyncIterable<[Buffer]>) {
      const response = packet.decode(message)
      if (response.id === id && response.flag_qr) return response.flag_tc ? null : response
    }
    return null
  } catch {
    return null
  } finally {
    socket.close()
  }
}
