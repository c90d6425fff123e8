import type { Logger } from './clock.ts'

/** The log levels, from lowest to highest severity. */
export const logLevels = ['debug', 'info', 'warn', 'error'] as const
/** The severity of a log line. */
export type LogLevel = (typeof logLevels)[number]

/** The logger of a process. An operator can change its level at runtime. */
export interface ProcessLog extends Logger {
  /** The lowest level that is written. */
  level: LogLevel
  /** The number of lines logged at level `error`. */
  readonly errorCount: number
}
