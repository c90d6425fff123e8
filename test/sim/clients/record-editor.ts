import { z } from 'zod'
import type { NodeApi } from '#node/api.ts'
import { defineRecords } from '#node/shop/records/kind.ts'
import type { Cluster } from '#test/sim/machines/cluster.ts'
import type { SeededRandom } from '#test/sim/machines/random.ts'
import type { Client } from './client.ts'

const pauseMinMs = 1_000
const pauseMaxMs = 5_000
const ids = ['a', 'b', 'c', 'd']

const defineKind = (name: string) =>
  defineRecords({
    name,
    noun: name,
    schema: z.object({ id: z.string(), edit: z.int() }),
    idField: 'id',
    countMax: ids.length,
    secretFields: [],
  })
/** Every write changes both kinds alike. */
const kinds = [defineKind('originals'), defineKind('copies')]

const readLists = ({ records }: NodeApi): string[] => kinds.map((kind) => JSON.stringify(records.list(kind)))

/** Adds, changes, moves and deletes records during faults. No node may ever show a part of a write. */
export class RecordEditor {
  readonly #cluster: Cluster
  readonly #client: Client
  readonly #random: SeededRandom

  constructor(cluster: Cluster, client: Client, random: SeededRandom) {
    this.#cluster = cluster
    this.#client = client
    this.#random = random
  }

  async run(shouldContinue: () => boolean): Promise<void> {
    for (let edit = 0; shouldContinue(); edit += 1) {
      const id = this.#random.pick(ids)
      const isDeletion = this.#random.chance(0.4)
      const position = this.#random.chance(0.3) ? 1 : undefined
      await this.#client.callAnyNode((api, host) => {
        const [originals, copies] = readLists(api)
        if (originals !== copies)
          this.#cluster.violation(`records: ${host.name} shows a part of a write: ${originals}, ${copies}`)
        return api.records.write((batch) => {
          for (const kind of kinds)
            if (isDeletion) batch.delete(kind, id)
            else batch.put(kind, { id, edit }, { position })
        })
      })
      await this.#cluster.sleep(this.#random.between(pauseMinMs, pauseMaxMs))
    }
  }

  /** Checks that all nodes have the same lists, once they have converged. */
  check(): void {
    const lists = new Set(
      this.#cluster.incarnations().flatMap(({ incarnation }) => readLists(incarnation.api)),
    )
    if (lists.size > 1) this.#cluster.violation(`records: the nodes differ: ${[...lists].join(', ')}`)
  }
}
