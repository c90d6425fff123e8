import type { FlagTable, FlagValues } from '../node/process/command-line.ts'

/** For a program and for a person; `souk` prints the one that `--json` asks for. */
export type Answer = {
  readonly json: unknown
  readonly text: string
  /** 1 when a part of it failed. */
  readonly exitCode?: number
}

/** One verb of `souk`. Its help, its completion and the parsing of its command line are made from this. */
export type Verb<Flags extends FlagTable = FlagTable> = {
  readonly summary: string
  /** `souk help VERB` prints this beside the summary. */
  readonly details?: string
  /** Command lines that work as they are. */
  readonly examples: readonly string[]
  /** `NODE`, `[NODE]` when it may be left out, `debug|info` when only these words are allowed. */
  readonly operands: readonly string[]
  readonly flags: Flags
  /** Resolves with what to print, if it has not printed that itself. Throws Failure, Question, UsageError or Fault. */
  run(call: {
    readonly flags: FlagValues<Flags>
    readonly operands: readonly string[]
    /** All verbs by name. */
    readonly verbs: () => Promise<ReadonlyMap<string, Verb>>
  }): Promise<Answer | void>
}

/** Lets the flags of a verb tell `run` their types. */
export function defineVerb<const Flags extends FlagTable>(verb: Verb<Flags>): Verb<Flags> {
  return verb
}
