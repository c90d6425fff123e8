/**
 * Checks the catalog (P1, P7): one content per version, monotonic versions, monotonic reads, compare-and-set,
 * and at-most-once writes. Each write sets a unique price, which identifies it in reads.
 */

import type { Attempt, History, Operation, ProductSeen } from '#test/chaos/history.ts'
import type { Checker, Violation } from './violation.ts'

const writeKinds = new Set(['product.put', 'product.patch'])

type Observation = { readonly product: ProductSeen; readonly attempt: Attempt }
/** A write whose version is known, because a read returned its price. */
type Applied = { readonly write: Operation; readonly version: number }

class CatalogCheck {
  readonly #history: History
  readonly #writes: readonly Operation[]
  readonly #sights: readonly Observation[]
  readonly #found: Violation[] = []

  constructor(history: History) {
    this.#history = history
    this.#writes = history.operations.filter(({ kind }) => writeKinds.has(kind))
    this.#sights = history.attempts.flatMap((attempt) =>
      attempt.outcome === 'ok'
        ? (attempt.output.products ?? []).map((product) => ({ product, attempt }))
        : [],
    )
  }

  run(): Violation[] {
    this.#checkContents()
    const applied = this.#applied()
    for (const changes of Map.groupBy(applied, ({ write }) => write.input.handle ?? '').values())
      this.#checkChanges(changes)
    this.#checkReads(applied)
    this.#checkNodes()
    this.#checkEnd(applied)
    return this.#found
  }

  #violation(guarantee: string, text: string, atMs: number): void {
    this.#found.push({ guarantee, text, atMs })
  }

  /** Checks that product versions and prices map one to one, so that no write was applied twice. */
  #checkContents(): void {
    const prices = new Map<string, number>()
    const versions = new Map<number, number>()
    for (const { product, attempt } of this.#sights) {
      const { handle, version, amount } = product
      const price = prices.get(`${handle} ${version}`)
      if (price !== undefined && price !== amount) {
        const text = `version ${version} of ${handle} costs ${price} and, at ${attempt.node}, ${amount}`
        this.#violation('P7', text, attempt.returnedMs)
      }
      prices.set(`${handle} ${version}`, amount)
      const known = versions.get(amount)
      if (known !== undefined && known !== version) {
        const text = `the change of ${handle} to ${amount} was applied in version ${known} and in ${version}`
        this.#violation('P1', text, attempt.returnedMs)
      }
      versions.set(amount, version)
    }
  }

  #applied(): Applied[] {
    const byAmount = new Map(this.#writes.map((write) => [write.input.amount ?? -1, write]))
    const applied = new Map<number, Applied>()
    for (const { product, attempt } of this.#sights) {
      const write = byAmount.get(product.amount)
      const what = `${product.handle} at ${product.amount}, read at ${attempt.node}`
      if (write === undefined || write.input.handle !== product.handle)
        this.#violation('P7', `no client sent ${what}`, attempt.returnedMs)
      else if (write.calledMs > attempt.returnedMs)
        this.#violation('P7', `${what}, was sent only later`, attempt.returnedMs)
      else if (write.outcome === 'fail')
        this.#violation(
          'P1',
          `the change to ${what}, was refused (${write.last.problem})`,
          attempt.returnedMs,
        )
      else applied.set(write.number, { write, version: product.version })
    }
    return [...applied.values()].sort((a, b) => a.version - b.version)
  }

  /**
   * Checks that a product's versions respect real-time order, and that each conditional write directly
   * follows its precondition.
   */
  #checkChanges(changes: readonly Applied[]): void {
    for (const { write, version } of changes) {
      const { ifMatch, handle } = write.input
      const between = changes.find(
        (other) => ifMatch !== undefined && other.version > ifMatch && other.version < version,
      )
      if (between !== undefined) {
        const expected = `version ${version} of ${handle} was to follow ${ifMatch}`
        const text = `${expected}, and follows ${between.version}`
        this.#violation('P1', text, write.returnedMs)
      }
      const earlier = changes.find(
        (other) =>
          other.write.outcome === 'ok' && other.write.returnedMs < write.calledMs && other.version > version,
      )
      if (earlier !== undefined) {
        const text = `version ${version} of ${handle} was sent after ${earlier.version} was acknowledged`
        this.#violation('P1', text, write.returnedMs)
      }
    }
  }

  /** Checks that a client that sends the version it has seen gets that version or a later one. */
  #checkReads(applied: readonly Applied[]): void {
    for (const { input, output, outcome, node, returnedMs } of this.#history.attempts) {
      const { seenVersion } = input
      if (seenVersion === undefined || outcome !== 'ok') continue
      if ((output.version ?? 0) < seenVersion) {
        const text = `${node} served version ${output.version} to a client that had seen ${seenVersion}`
        this.#violation('P7', text, returnedMs)
      }
      for (const { handle, version } of output.products ?? []) {
        const missed = applied.find(
          (change) =>
            change.write.input.handle === handle && change.version > version && change.version <= seenVersion,
        )
        if (missed === undefined) continue
        const showing = `${node} showed ${handle} of version ${version}`
        const text = `${showing} to a client that had seen ${missed.version}`
        this.#violation('P7', text, returnedMs)
      }
    }
  }

  /**
   * Checks that each version has one digest, and that a node's version never decreases unless the node is
   * wiped or loses power. A node does not sync its catalog, because the node can get the versions again.
   */
  #checkNodes(): void {
    const wiped = this.#history.nodes.filter(({ condition }) => condition === 'wiped')
    const powerCuts = this.#history.faults.filter(
      ({ kind, phase }) => phase === 'begin' && (kind === 'power cut' || kind === 'blackout'),
    )
    const samples = [
      ...this.#history.attempts.map(({ node, calledMs, returnedMs, output }) => ({
        node,
        calledMs,
        returnedMs,
        version: output.version,
      })),
      ...this.#history.views.map(({ node, calledMs, atMs, catalog }) => ({
        node,
        calledMs,
        returnedMs: atMs,
        version: catalog.version,
      })),
    ].filter(({ version }) => version !== undefined)
    for (const [node, own] of Map.groupBy(samples, (sample) => sample.node)) {
      const losses = wiped.filter((line) => line.node === node).map(({ atMs }) => atMs)
      const cuts = powerCuts.filter(({ nodes }) => nodes.includes(node)).map(({ atMs }) => atMs)
      // Compare a power cut with the time of the call, because a response can arrive after its node has died.
      const incarnations = Map.groupBy(
        own,
        ({ calledMs, returnedMs }) =>
          losses.filter((atMs) => atMs < returnedMs).length + cuts.filter((atMs) => atMs < calledMs).length,
      )
      for (const life of incarnations.values()) this.#checkNeverBack(node, life)
    }
    const digests = new Map<number, string>()
    for (const { node, catalog, atMs } of this.#history.views) {
      const known = digests.get(catalog.version)
      if (known !== undefined && known !== catalog.digest)
        this.#violation('P7', `version ${catalog.version} has another digest at ${node} than elsewhere`, atMs)
      digests.set(catalog.version, catalog.digest)
    }
  }

  #checkNeverBack(
    node: string,
    samples: readonly { calledMs: number; returnedMs: number; version: number | undefined }[],
  ): void {
    const byReturn = samples.toSorted((a, b) => a.returnedMs - b.returnedMs)
    let highest = 0
    let next = 0
    for (const { calledMs, returnedMs, version = 0 } of samples.toSorted((a, b) => a.calledMs - b.calledMs)) {
      for (; (byReturn[next]?.returnedMs ?? Number.POSITIVE_INFINITY) < calledMs; next += 1)
        highest = Math.max(highest, byReturn[next]?.version ?? 0)
      if (version < highest)
        this.#violation('P7', `the catalog of ${node} went from version ${highest} to ${version}`, returnedMs)
    }
  }

  /** Checks that no acknowledged write is lost: each final product reflects its latest write. */
  #checkEnd(applied: readonly Applied[]): void {
    const views = this.#history.final('views').flatMap((line) => line.views)
    const highest = Math.max(0, ...views.map(({ catalog }) => catalog.version))
    for (const { node, products, atMs } of this.#history.final('products')) {
      for (const { handle, version, amount } of products) {
        const newest = applied.findLast(({ write }) => write.input.handle === handle)
        if (newest !== undefined && newest.version > version) {
          const text = `${handle} at ${node} is of version ${version} in the end, ${newest.version} was read`
          this.#violation('P1', text, atMs)
        }
        const write = this.#writes.find(({ input }) => input.amount === amount)
        if (write === undefined || write.outcome === 'fail')
          this.#violation('P7', `${handle} at ${node} costs ${amount}, which no client sent`, atMs)
      }
    }
    const beyond = applied.findLast(({ version }) => version > highest)
    if (views.length > 0 && beyond !== undefined)
      this.#violation('P1', `version ${beyond.version} was read, ${highest} is the highest in the end`, 0)
  }
}

export const catalog: Checker = { name: 'catalog', check: (history) => new CatalogCheck(history).run() }
