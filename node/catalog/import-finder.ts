import type { Members } from '../cluster/members.ts'
import type { Presence } from '../cluster/presence.ts'
import type { PeerRequestOf, PeerResponseOf } from '../network/messages.ts'
import type { Peers } from '../network/peers.ts'
import { Fault, isFault } from '../kit/faults.ts'
import type { MemberId } from '../kit/ids.ts'

/** An administrator waits for it, and asks again in a second. */
const answerTimeoutMs = 2_000

type Find = (id: string | null) => readonly object[]
type ImportKept = (id: string, by: string) => Promise<string | null>

type Options = {
  readonly selfId: MemberId
  readonly members: Pick<Members, 'list'>
  readonly presence: Pick<Presence, 'alive'>
  readonly peers: Pick<Peers, 'answer' | 'ask'>
}

/** Finds imports at any node. Each node knows its own, and asks the others. */
export class ImportFinder {
  readonly #context: Options
  #findOwn: Find = () => []
  #importOwn: ImportKept = () => Promise.resolve(null)

  constructor(context: Options) {
    this.#context = context
    context.peers.answer({
      imports: async (_from, { id }) => ({ imports: [...this.#findOwn(id)] }),
      'import-kept': async (_from, { id, by }) => ({ id: await this.#importOwn(id, by) }),
    })
  }

  /** `http/` has the imports of this node. It says how to find them, one or all, and how to import a file that it keeps. */
  tell(find: Find, importKept: ImportKept): void {
    this.#findOwn = find
    this.#importOwn = importKept
  }

  /**
   * Imports a file of which there was a preview, at the node that keeps it. Null when none does any more. Fault `outcome-unknown`
   * when a node gives no answer.
   */
  async importKept(id: string, by: string): Promise<string | null> {
    const own = await this.#importOwn(id, by)
    if (own !== null) return own
    const answers = await Promise.all(
      this.#others().map((member) => this.#ask(member, { kind: 'import-kept', id, by })),
    )
    const begun = answers.find((answer) => (answer?.id ?? null) !== null)?.id ?? null
    // A node that did not answer may have begun the import.
    if (begun === null && answers.includes(null))
      throw new Fault('outcome-unknown', 'a node did not say whether it imports the file')
    return begun
  }

  /** Those of every member that answers. */
  async find(id: string | null): Promise<object[]> {
    const own = this.#findOwn(id)
    if (id !== null && own.length > 0) return [...own]
    const found = await Promise.all(
      this.#others().map((member) => this.#ask(member, { kind: 'imports', id })),
    )
    const all = [...own, ...found.flatMap((answer) => answer?.imports ?? [])]
    // A node that did not answer may know the import.
    if (id !== null && all.length === 0 && found.includes(null))
      throw new Fault('overloaded', 'a node did not say which imports it knows', {}, { retryAfterSeconds: 1 })
    return all
  }

  #others(): MemberId[] {
    const { selfId, members, presence } = this.#context
    const ids = members.list().map(({ id }) => id)
    return ids.filter((id) => id !== selfId && presence.alive(id))
  }

  /** Null when the member does not answer, or runs a program that can't. */
  async #ask<K extends 'imports' | 'import-kept'>(
    member: MemberId,
    request: PeerRequestOf<K>,
  ): Promise<PeerResponseOf<K> | null> {
    try {
      return await this.#context.peers.ask(member, request, { timeoutMs: answerTimeoutMs })
    } catch (error) {
      if (isFault(error)) return null
      throw error
    }
  }
}
