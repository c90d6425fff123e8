/** `flood.ts SECONDS ADDRESS...`: sends queries and damaged packets to the test's own hosts, without a pause. */

import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { setImmediate as nextTurn } from 'node:timers/promises'
import packet from 'dns-packet'
import { readSetting } from './shell.ts'

// Refuse to run outside of the test's namespaces, from which no packet can leave.
readSetting('PID')
const [seconds, ...addresses] = process.argv.slice(2)
const query = packet.encode({ id: 1, type: 'query', questions: [{ name: 'nodes.shop.example', type: 'A' }] })
const damaged = Array.from(query, (_, at) => Buffer.from(query).fill(0xc0 + at, at, at + 1))
const socket = createSocket('udp4').on('error', () => undefined)
let sentCount = 0
for (const endMs = performance.now() + 1_000 * Number(seconds); performance.now() < endMs; await nextTurn())
  for (const address of addresses) {
    for (const message of damaged.flatMap((one) => [one, query])) socket.send(message, 53, address)
    sentCount += 2 * damaged.length
    // Open a connection, too, that sends half of a length and then nothing.
    if (Math.random() < 0.05)
      connect(53, address)
        .on('error', () => undefined)
        .write(Buffer.of(0))
  }
console.log(sentCount)
process.exit(0)
