import { Libp2pFixture } from '../test/node/core/network/libp2p-fixture.ts'
import { mesh, type TestNode } from '../test/node/core/network/transport-fixture.ts'
import { benchmark, load, repeat } from './harness.ts'

const timeoutMs = 10_000

/** Measures RPCs between two nodes in one process. */
export const streams = benchmark({
  title: 'Requests between two nodes over one stream',
  options: { runs: 3, seconds: 3, 'in-flight': [1, 8, 32, 128, 512] },
  quick: { runs: 1, seconds: 1, 'in-flight': [1, 32] },
  minutesMax: 15,
  async run(report, { runs, seconds, 'in-flight': inFlights }) {
    const fixture = new Libp2pFixture()
    const [one, other] = (await mesh(fixture, 2)) as [TestNode, TestNode]
    other.handlers.respond = async () => ({ bytes: 'x'.repeat(150) })
    const request = { kind: 'snapshot-read', snapshot: 'bench', offset: 0, sizeBytesMax: 1_024 } as const
    for (const inFlight of inFlights) {
      const loads = await repeat(runs, () =>
        load(inFlight, { seconds }, () => one.transport.request(other.id, request, { timeoutMs })),
      )
      const costsUs = loads.map(({ costUs }) => costUs)
      report.addLoads(`${inFlight} in flight`, loads)
      report.add(`${inFlight} in flight: CPU time per RPC, both ends`, 'µs', costsUs)
    }
    await fixture.close()
  },
})
