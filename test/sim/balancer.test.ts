/** The hosts' answers for a delegated name, while the nemesis injects its faults. */

import { expect, test } from 'vitest'
import { probeNode } from '#test/fixtures/simulated-domain.ts'
import { getAddress, SimulatedZone, startDelegated } from '#test/fixtures/simulated-zone.ts'
import { hasFullCases } from '#test/harness/settings.ts'
import { Nemesis } from './faults/nemesis.ts'
import { Scene } from './faults/scene.ts'
import type { Host } from './machines/host.ts'

const faultPhaseMs = 120_000
const stepMs = 250
/** With the ten seconds of an answer's life, this keeps the promise of 20 seconds. */
const droppedWithinMs = 10_000

test.each(Array.from({ length: hasFullCases ? 100 : 4 }, (_, index) => index + 1))(
  'seed %i: a host that takes no orders is dropped while another takes them, and all are given out in the end',
  async (seed) => {
    const zone = Object.assign(new SimulatedZone(), {
      nameServers: [1, 2, 3, 4, 5, 6, 7, 8],
      sharesCuts: seed % 2 === 0,
    })
    const { cluster } = await startDelegated(zone, { seed, nodes: 3 + (seed % 3) })
    // The other tests of the simulator judge the errors that the faults provoke.
    cluster.mayLog = /./
    const addHost = cluster.addHost.bind(cluster)
    cluster.addHost = () => {
      const host = addHost()
      zone.attach(host, cluster)
      return host
    }
    const random = cluster.random.fork('nemesis')
    const nemesis = new Nemesis(new Scene(cluster, random, []), {})
    const endMs = cluster.nowMs + faultPhaseMs
    void nemesis.run(() => cluster.nowMs < endMs)

    /** The last time at which each host took orders, at which it didn't, and at which it couldn't be asked. */
    const servedAtMs = new Map<string, number>()
    const failedAtMs = new Map<Host, number>()
    const absentAtMs = new Map<Host, number>()
    const isRecent = (atMs = -Infinity): boolean => cluster.nowMs - atMs < droppedWithinMs
    let judgedCount = 0
    while (cluster.nowMs < endMs) {
      if (random.chance(0.01)) zone.offline.add(random.pick(cluster.hosts))
      if (random.chance(0.01)) zone.offline.clear()
      await cluster.runFor(stepMs)
      for (const host of cluster.hosts) {
        const state = probeNode(zone.find(cluster, getAddress(host))?.api)?.state
        if (state === 'takes-orders') servedAtMs.set(getAddress(host), cluster.nowMs)
        else failedAtMs.set(host, cluster.nowMs)
        const isCut =
          zone.sharesCuts &&
          cluster.hosts.some(
            ({ id }) => cluster.network.isBlocked(host.id, id) || cluster.network.isBlocked(id, host.id),
          )
        if (!host.isUp || host.isPaused || zone.offline.has(host) || isCut)
          absentAtMs.set(host, cluster.nowMs)
      }
      const steady = cluster.hosts.filter((host) => !isRecent(failedAtMs.get(host)))
      for (const host of cluster.up) {
        const answer = host.api.balancer.answer()
        if (answer === null) continue
        expect(answer.addresses).not.toEqual([])
        const knowsSteady = steady.some(({ id }) => host.parts.members.get(id) !== null)
        if (!knowsSteady || isRecent(absentAtMs.get(host))) continue
        judgedCount += 1
        const stale = answer.addresses.filter((address) => !isRecent(servedAtMs.get(address)))
        expect(stale, `${host.name} at ${cluster.nowMs} ms`).toEqual([])
      }
    }
    expect(judgedCount).toBeGreaterThan(0)

    nemesis.heal()
    zone.offline.clear()
    const isComplete = (host: Host): boolean => {
      const { members, draining } = host.parts
      const serving = members.list().filter(({ id, capacity }) => capacity > 0 && !draining.isDraining(id))
      const given = host.api.balancer.answer()?.addresses ?? []
      return (
        !members.selfIsMember() || serving.every(({ node }) => given.includes(getAddress(cluster.host(node))))
      )
    }
    await cluster.poll('every node gives out all hosts', () =>
      cluster.inService.every((host) => host.isUp && isComplete(host)),
    )
  },
)
