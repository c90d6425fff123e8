import type { FlagTable, FlagValues, Variables } from '#server/flags/command-line.ts'

/** The result of a command. The CLI prints `json` with `--json`, otherwise `text`. */
export type CommandResult = {
  readonly json: unknown
  readonly text: string
  /** The process exit code. It defaults to 0, and is 1 if the command partly failed. */
  readonly exitCode?: number
}

/** A subcommand of `souk`. Help, shell completion and argument parsing are derived from this definition. */
export type CliCommand<Flags extends FlagTable = FlagTable> = {
  readonly summary: string
  /** Printed below the summary by `souk help COMMAND`. */
  readonly details?: string
  /** Complete command lines, shown in the help. */
  readonly examples: readonly string[]
  /**
   * Positional arguments: `NODE` is required, `[NODE]` is optional, and `debug|info` lists the allowed
   * values.
   */
  readonly operands: readonly string[]
  readonly flags: Flags
  /**
   * Returns the help of a command that has subcommands, and parses them itself. That command gets all its
   * arguments as `operands`. Its declared operands and flags serve only the shell completion.
   */
  readonly usage?: () => string
  /**
   * Returns the result to print, or nothing if the command prints its own output.
   * @throws CliError, UsageError or SoukError
   */
  run(call: {
    readonly flags: FlagValues<Flags>
    readonly operands: readonly string[]
    /** The flags as unparsed `SOUK_*` variables, plus `NODE_EXTRA_CA_CERTS`. */
    readonly variables: Variables
    /** The names of the environment's `SOUK_*` variables that no command reads. */
    readonly unknownVariables?: readonly string[]
    /** Loads all commands, keyed by name. */
    readonly commands: () => Promise<ReadonlyMap<string, CliCommand>>
  }): Promise<CommandResult | void>
}

/** Defines a command. It exists so that TypeScript infers the flag types that `run` receives. */
export function defineCommand<const Flags extends FlagTable>(command: CliCommand<Flags>): CliCommand<Flags> {
  return command
}
