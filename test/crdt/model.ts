/**
 * The reference model of a cart: a plain set of operations, merged by union and never compacted. The real
 * document must show the same contents after every step. Shares no code with it.
 */

import type { OrderId, VariantId, Tag } from '#util/ids.ts'

/** An operation of the reference model. */
export type ModelOperation =
  | ({ is: 'entry'; dot: string; set: boolean; tag: string } & ModelLine)
  | { is: 'removed'; name: string }
  | { is: 'sold'; tag: string; order: OrderId }
  | { is: 'intent'; order: OrderId; holds: boolean; tags: readonly string[]; lines: readonly ModelLine[] }
  | { is: 'decided'; order: OrderId }
type ModelLine = { variant: VariantId; quantity: number; metadata?: object | undefined }
type ModelEdit = { kind: 'add' | 'set' | 'remove' | 'clear' } & ModelLine
type EntryOperation = Extract<ModelOperation, { is: 'entry' }>

function nameLine({ variant, metadata }: ModelLine): string {
  return `${variant} ${JSON.stringify(metadata) ?? ''}`
}

/** One replica of the reference model. */
export class CartModel {
  private readonly facts = new Map<string, ModelOperation>()

  constructor(facts: readonly ModelOperation[] = []) {
    this.learn(facts)
  }

  learn(facts: readonly ModelOperation[]): void {
    for (const fact of facts) this.facts.set(JSON.stringify(fact), fact)
  }

  all(): ModelOperation[] {
    return [...this.facts.values()]
  }

  private of<Is extends ModelOperation['is']>(is: Is): Extract<ModelOperation, { is: Is }>[] {
    return this.all().filter((fact): fact is Extract<ModelOperation, { is: Is }> => fact.is === is)
  }

  isGone(name: string): boolean {
    return (
      this.of('removed').some((fact) => fact.name === name) ||
      this.of('sold').some((fact) => fact.tag === name)
    )
  }

  live(): EntryOperation[] {
    return this.of('entry').filter((entry) => !this.isGone(entry.dot) && !this.isGone(entry.tag))
  }

  undecided(): Extract<ModelOperation, { is: 'intent' }>[] {
    const decided = new Set(this.of('decided').map((fact) => fact.order))
    return this.of('intent').filter((intent) => !decided.has(intent.order))
  }

  visible(): EntryOperation[] {
    const held = new Set(this.undecided().flatMap((intent) => (intent.holds ? intent.tags : [])))
    return this.live().filter((entry) => !held.has(entry.tag))
  }

  lines(): ModelLine[] {
    const visible = this.visible()
    return [...new Set(visible.map(nameLine))].sort().map((name) => {
      const entries = visible.filter((entry) => nameLine(entry) === name)
      const { variant, metadata } = entries[0]!
      const byTag = new Map(entries.map((entry) => [entry.tag, entry]))
      const nodeConfig = [...byTag.values()].filter((entry) => entry.set).map((entry) => entry.quantity)
      const additions = [...byTag.values()].filter((entry) => !entry.set).map((entry) => entry.quantity)
      return {
        variant,
        ...(metadata && { metadata }),
        quantity: Math.max(0, ...nodeConfig) + additions.reduce((sum, quantity) => sum + quantity, 0),
      }
    })
  }

  tags(): Tag[] {
    return [...new Set(this.visible().map((entry) => entry.tag as Tag))].sort()
  }

  dots(): string[] {
    return this.visible()
      .map((entry) => entry.dot)
      .sort()
  }

  knowsTag(tag: string): boolean {
    return this.isGone(tag) || this.of('entry').some((entry) => entry.tag === tag)
  }

  private nextDot(writer: string): string {
    const names = [
      ...this.of('entry').map((entry) => entry.dot),
      ...this.of('removed').map((fact) => fact.name),
    ]
    const counts = names
      .filter((name) => name.startsWith(`${writer}.`))
      .map((name) => Number(name.split('.')[1]))
    return `${writer}.${Math.max(0, ...counts) + 1}`
  }

  /** Returns the operations that an edit adds; none for a retry. */
  edit(edit: ModelEdit, writer: string, tag: string | null): ModelOperation[] {
    if (tag !== null && this.knowsTag(tag)) return []
    const seen =
      edit.kind === 'add'
        ? []
        : this.live().filter((entry) => edit.kind === 'clear' || nameLine(entry) === nameLine(edit))
    const facts: ModelOperation[] = seen.flatMap((entry) => [
      { is: 'removed', name: entry.dot },
      { is: 'removed', name: entry.tag },
    ])
    if (edit.kind === 'add' || (edit.kind === 'set' && edit.quantity > 0)) {
      const dot = this.nextDot(writer)
      facts.push({
        is: 'entry',
        dot,
        set: edit.kind === 'set',
        variant: edit.variant,
        metadata: edit.metadata,
        quantity: edit.quantity,
        tag: tag ?? dot,
      })
    } else if (tag !== null) {
      facts.push({ is: 'removed', name: tag })
    }
    this.learn(facts)
    return facts
  }
}
