import type Database from 'better-sqlite3'

/** Runs a pragma, and returns the first value of its result. */
export function pragma(database: Database.Database, text: string): unknown {
  return database.pragma(text, { simple: true })
}

/** Returns the value of a pragma that is a number. */
export function readPragma(database: Database.Database, name: string): number {
  return Number(pragma(database, name))
}
