/** Starts, inspects and tears down the cluster of a chaos run. */

import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { targetVoterCount } from '#node/core/cluster/voters.ts'
import type { View } from '#test/chaos/history.ts'
import type { Recorder } from '#test/chaos/recorder.ts'
import { sendRequest, type HttpResponse, type Request } from '#test/chaos/workload/http.ts'
import type { Abilities } from './abilities.ts'
import { Host, type HostOptions } from './host.ts'
import { Namespaces, loopback, type CutMode, type Network, type Pair } from './network.ts'
import { buildUndoLibrary } from './power.ts'
import { TimeoutError } from './timeout.ts'

/** Generous: these waits normally take seconds. */
const waitTimeoutMs = 90_000
const waitPollMs = 250
const secretBytes = 32
/** The most hosts that one run can create. */
const namesMax = 200

type MemberRow = {
  node: string
  voter: boolean
  oldestUndeliveredMs?: number
  oldestUnderReplicatedMs?: number
}
type ClusterBody = {
  node: string
  term: number
  primary: { node: string } | null
  catalog: { version: number; digest: string }
  orders: { count: number; digest: string } | null
  settled: boolean
  halted?: string | null
  members: MemberRow[]
}

/** Polls until the check passes. Throws on timeout, with `what` and the check's last result. */
export async function until(
  what: string,
  check: () => Promise<string | null>,
  timeoutMs = waitTimeoutMs,
): Promise<void> {
  const deadlineMs = performance.now() + timeoutMs
  for (;;) {
    const why = await check()
    if (why === null) return
    if (performance.now() > deadlineMs)
      throw new TimeoutError(`timed out after ${timeoutMs / 1_000} s waiting until ${what}: ${why}`)
    await sleep(waitPollMs)
  }
}

export class ChaosCluster {
  readonly directory: string
  readonly recorder: Recorder
  readonly abilities: Abilities
  readonly adminToken = randomBytes(secretBytes).toString('base64url')
  readonly network: Network
  /** The members, including those that are temporarily down. */
  hosts: Host[] = []
  /** Hosts that run other shops. */
  readonly outsiders: Host[] = []
  #environment: NodeJS.ProcessEnv = {}
  #undoLibrary: string | null = null
  #nextIndex = 1
  #cuts: readonly Pair[] = []

  private constructor(directory: string, recorder: Recorder, abilities: Abilities, network: Network) {
    this.directory = directory
    this.recorder = recorder
    this.abilities = abilities
    this.network = network
    const secret = `k1:${randomBytes(secretBytes).toString('base64')}\n`
    writeFileSync(this.#secretFile, secret, { mode: 0o600 })
    writeFileSync(this.#adminTokenFile, this.adminToken, { mode: 0o600 })
  }

  static async prepare(directory: string, recorder: Recorder, abilities: Abilities): Promise<ChaosCluster> {
    const network = abilities.partitions.available ? await Namespaces.open() : await loopback()
    const cluster = new ChaosCluster(directory, recorder, abilities, network)
    if (abilities['power cuts'].available) cluster.#undoLibrary = await buildUndoLibrary(directory)
    return cluster
  }

  get #secretFile(): string {
    return join(this.directory, 'cluster-secret')
  }

  get #adminTokenFile(): string {
    return join(this.directory, 'admin-token')
  }

  async #newHost(
    recorder: HostOptions['recorder'] = this.recorder,
    list = this.hosts,
    environment = this.#environment,
    secretFile = this.#secretFile,
  ): Promise<Host> {
    const index = this.#nextIndex
    this.#nextIndex += 1
    if (index > namesMax) throw new Error('too many nodes for one run')
    const host = new Host({
      name: `n${index}`,
      spot: await this.network.place(index),
      directory: this.directory,
      secretFile,
      adminTokenFile: this.#adminTokenFile,
      recorder,
      environment,
      clients: this.network.clients,
      // Only some hosts get a small disk or an adjustable clock, so that the others run at full speed.
      hasSmallDisk: this.abilities['small disks'].available && index % 3 === 2,
      hasOwnClock: this.abilities['clock jumps'].available && index % 2 === 1,
      // Outsiders run other shops, whose power is never cut.
      undoLibrary: list === this.hosts ? this.#undoLibrary : null,
      hasPriority: this.abilities.priority.available,
    })
    await host.format()
    list.push(host)
    return host
  }

  /**
   * Adds a stopped non-member on the same network. It is left out of the history, because the checkers expect
   * only members.
   */
  async addOutsider(environment: NodeJS.ProcessEnv): Promise<Host> {
    // With the members' secret, a restore on it would stop them.
    const secretFile = `${this.#secretFile}-${this.#nextIndex}`
    writeFileSync(secretFile, `k1:${randomBytes(secretBytes).toString('base64')}\n`)
    return await this.#newHost(
      { add: () => undefined, nowMs: () => 0 },
      this.outsiders,
      environment,
      secretFile,
    )
  }

  /** Starts `count` nodes, and waits until the cluster is healthy. Only members get `environment`. */
  async begin(count: number, environment: NodeJS.ProcessEnv): Promise<void> {
    this.#environment = environment
    while (this.hosts.length < count) await this.#newHost()
    await Promise.all(this.hosts.map((host) => this.start(host)))
    await this.whole()
  }

  async start(host: Host): Promise<void> {
    await host.launch(this.hosts.map(({ p2p }) => p2p))
    await host.ready()
  }

  /** Adds a member. */
  async add(): Promise<Host> {
    const host = await this.#newHost()
    await this.start(host)
    return host
  }

  /** Removes a member through another node, and deletes its data. */
  async remove(host: Host): Promise<void> {
    const path = `/api/admin/cluster/members/${host.name}`
    await this.administer(path, { method: 'DELETE' }, (other) => other !== host)
    this.hosts = this.hosts.filter((other) => other !== host)
    await host.kill()
    await host.wipe('removed')
  }

  host(name: string): Host {
    const found = this.hosts.find((host) => host.name === name)
    if (found === undefined) throw new Error(`there is no node ${name}`)
    return found
  }

  get live(): Host[] {
    return this.hosts.filter(({ condition }) => condition === 'live')
  }

  async view(host: Host, timeoutMs?: number): Promise<View | null> {
    const response = await sendRequest(
      `${host.url}/api/cluster`,
      timeoutMs === undefined ? {} : { timeoutMs },
    )
    return response.status === 200 ? toView(response.json as ClusterBody) : null
  }

  async views(): Promise<(View | null)[]> {
    return await Promise.all(this.hosts.map((host) => this.view(host)))
  }

  /** Returns the primary that most nodes report. */
  async primary(): Promise<string | null> {
    const views = (await this.views()).filter((view) => view !== null)
    return views.toSorted((one, other) => other.term - one.term).find((view) => view.primary)?.primary ?? null
  }

  /** Describes why the cluster is unhealthy, or returns null. */
  async #findProblem(): Promise<string | null> {
    const names = this.hosts
      .map(({ name }) => name)
      .sort()
      .join()
    const views = await this.views()
    for (const [index, view] of views.entries()) {
      const name = this.hosts[index]?.name
      if (view === null) return `${name} does not respond`
      if (view.members.toSorted().join() !== names)
        return `${name} lists ${view.members.join()}, not ${names}`
      if (view.primary === null) return `${name} knows no primary`
      if (view.voters.length !== targetVoterCount(this.hosts.length))
        return `${name} knows voters ${view.voters.join()}`
    }
    const primaries = new Set(views.map((view) => `${view?.term} ${view?.primary}`))
    return primaries.size === 1 ? null : `they follow ${[...primaries].join(' and ')}`
  }

  async whole(): Promise<void> {
    await until('the cluster is healthy', () => this.#findProblem())
  }

  /**
   * Waits until all data that existed at the call is fully replicated. Under load a node may never report
   * `settled`, so the age of its oldest unreplicated change counts too.
   */
  async settled(timeoutMs = waitTimeoutMs): Promise<void> {
    const beganMs = performance.now()
    await until(
      'every node is settled',
      async () => {
        const ageMs = performance.now() - beganMs
        const views = await this.views()
        const late = this.hosts.filter((_, index) => {
          const view = views[index]
          return !view || !(view.settled || view.oldestMs < ageMs)
        })
        return late.length === 0 ? null : late.map(({ name }) => name).join()
      },
      timeoutMs,
    )
  }

  /** Sends an admin request to the live nodes in turn until it succeeds. */
  async administer(
    path: string,
    request: Omit<Request, 'token'>,
    through: (host: Host) => boolean = () => true,
  ): Promise<HttpResponse> {
    let response: HttpResponse | null = null
    let turn = 0
    await until(`${request.method} ${path} succeeds`, async () => {
      const candidates = this.live.filter(through)
      const host = candidates[turn % Math.max(1, candidates.length)]
      turn += 1
      if (host === undefined) return 'no node is live'
      // Removing a voter waits for another one to catch up.
      const withLongTimeout = { ...request, token: this.adminToken, timeoutMs: 20_000 }
      response = await sendRequest(`${host.url}${path}`, withLongTimeout)
      const { status, problem, detail } = response
      // An earlier attempt with an unknown outcome already deleted it.
      if (request.method === 'DELETE' && status === 404) return null
      return status !== null && status < 300 ? null : `${status} ${problem ?? ''} ${detail ?? ''}`
    })
    if (response === null) throw new Error('no request was sent')
    return response
  }

  async cut(pairs: readonly Pair[], mode: CutMode = 'drop'): Promise<void> {
    this.#cuts = pairs
    // The recorded interval must enclose the actual cut.
    const { recorder } = this
    if (pairs.length > 0) recorder.add({ type: 'cut', pairs, atMs: recorder.nowMs() })
    await this.network.cut(pairs, mode)
    if (pairs.length === 0) recorder.add({ type: 'cut', pairs, atMs: recorder.nowMs() })
  }

  get cuts(): readonly Pair[] {
    return this.#cuts
  }

  async close(): Promise<void> {
    await Promise.all([...this.hosts, ...this.outsiders].map((host) => host.abandoned()))
    await this.network.close()
  }
}

function toView(body: ClusterBody): View {
  const own = body.members.find(({ node }) => node === body.node)
  return {
    node: body.node,
    term: body.term,
    primary: body.primary?.node ?? null,
    catalog: body.catalog,
    orders: body.orders,
    settled: body.settled,
    halted: body.halted ?? null,
    members: body.members.map(({ node }) => node),
    voters: body.members.filter(({ voter }) => voter).map(({ node }) => node),
    oldestMs: Math.max(own?.oldestUndeliveredMs ?? 0, own?.oldestUnderReplicatedMs ?? 0),
  }
}
