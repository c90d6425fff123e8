/**
 * What the databases need to know about the modules. `Module` and `Application` extend these types, so that
 * this folder depends on neither.
 */

import type { z } from 'zod'
import type { LogClient } from '#node/core/log/client.ts'
import type { Trigger } from '#node/core/sqlite/changesets.ts'
import type { Connection } from '#node/core/sqlite/connection.ts'
import type { Meta } from '#node/core/sqlite/meta.ts'
import type { LogIndex, UserId } from '#util/ids.ts'
import type { Translate } from '#util/text-contexts.ts'
import type { CommandTable } from './commands.ts'
import type { JsonColumn } from './dropped-fields.ts'
import type { StorageDefinition, Layout } from './layout.ts'
import type { CoreRows } from './rows.ts'

/** Turns `A | B` into `A & B`. */
type Intersection<Union> = (Union extends unknown ? (each: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never

/**
 * A function type with the bivariant parameters of a method, so that every module is assignable to `Module`.
 */
type Method<Arguments extends unknown[], Result> = { call(...args: Arguments): Result }['call']

/** One database, as a module's table classes use it. */
export type Database = { readonly connection: Connection; readonly meta: Meta }

/** The stored part of an event. Its other fields are loaded from the current rows (see `Events.load`). */
export type StoredEvent = {
  readonly number: number
  readonly type: string
  /** The id of the event's subject, such as an order. */
  readonly subject: string
  /**
   * Which version of the subject the event is about, as its module counts them. 0 if only the current one
   * matters.
   */
  readonly subjectVersion: number
}

/** The events of a module. */
export type Events<Rows = unknown, Payload = z.ZodRawShape> = {
  /**
   * The event types, each of the form `NOUN.VERB`. A module may also list types of a module that it depends
   * on, to add fields to those events.
   */
  readonly types: readonly string[]
  /** The schemas of the fields that `load` adds to an event. */
  readonly payload: Payload
  /** Reads an event's fields from the current rows. A field that is null or undefined is left out. */
  readonly load: Method<
    [rows: Rows, event: StoredEvent],
    { readonly [Name in keyof NoInfer<Payload>]?: z.output<Payload[Name]> | null | undefined }
  >
  /**
   * Returns the id of the client whose request has caused an event, or null if that is unknown. The limits on
   * emails to unverified addresses count each client separately.
   */
  findClient?(rows: Rows, event: Pick<StoredEvent, 'type' | 'subject'>): string | null
}

/**
 * Lets an erasure of personal data find and delete the rows that a module stores by email address. Each of
 * these rows has a random id with the prefix `o`, because the log and the backups record an erasure by ids
 * and never by address.
 */
export type PersonalData<Rows = unknown, Id extends string = string> = {
  /**
   * Whether the rows are also erased when a shopper deletes an account that has verified the address. An
   * erasure by staff always includes the rows.
   */
  readonly isErasedWithAccount: boolean
  /**
   * Returns the next page of the ids of the rows with an address, in ascending order. `emailKey` comes from
   * `toComparableEmail`. `afterId` is empty for the first page, and an empty page is the end.
   */
  findIds(log: LogClient, emailKey: string, afterId: string): Promise<Id[]>
  /**
   * Submits a command that erases one page of rows from `findIds` and appends their ids to the `erasures`
   * table.
   */
  erase(log: LogClient, ids: Id[]): Promise<unknown>
  /**
   * Repeats the erasure of rows after an older backup was restored. It is also called with other modules'
   * ids, and must ignore them.
   */
  eraseRestored(rows: Rows, ids: readonly Id[]): void
}

/**
 * The part of a module that concerns `shop.db` and `local.db`. `Rows` and `LocalRows` are the module's table
 * classes, and `Needs` are the modules that it needs.
 */
export type ModuleState<
  Needs extends readonly Typed<'rows'>[] = [],
  Rows = unknown,
  LocalRows = unknown,
> = StorageDefinition & {
  readonly name: string
  /** SQL triggers on the tables of `shop.db`, with which this module reacts to another module's writes. */
  readonly triggers?: readonly Trigger[]
  /**
   * The JSON columns that this module's commands overwrite. The primary logs a warning if a write drops a
   * field that is not in the schema, such as one added by a newer release.
   */
  readonly jsonColumns?: readonly JsonColumn[]

  /**
   * Creates the table classes of `shop.db`. They become properties of `core.stores.shop`, and of the rows in
   * `apply`.
   */
  rows?(
    database: Database,
    rows: CoreRows & { readonly application: StateDefinition } & Combined<Needs, 'rows'>,
  ): Rows
  /** Creates the table classes of `local.db`. They become properties of `core.stores.local`. */
  localRows?(database: Database): LocalRows
  /**
   * Returns the log index of the latest erasure of personal data. The log is compacted through it promptly.
   */
  erasedIndex?(rows: Rows): LogIndex
  /**
   * Deletes an erased user's rows from `shop.db`. It runs within the erasing command, so it must be
   * bounded.
   */
  eraseUser?(rows: Rows, user: UserId): void
  /** Lets an erasure find and erase the rows that the module stores by email address. */
  readonly personalData?: PersonalData<NoInfer<Rows>>
  /** Deletes an erased user's rows from `local.db`, on every node. */
  eraseLocalUser?(rows: LocalRows, user: UserId): void
  /**
   * Deletes what `local.db` records about other members. It runs when `souk recover` starts a new cluster
   * without them.
   */
  forgetMembers?(rows: LocalRows): void
  /**
   * Updates the module's copies of a document number in `shop.db`. It runs when `souk recover` keeps a log
   * entry that may not have been committed, and so has to give the entry's documents new numbers.
   */
  renumber?(connection: Connection, from: string, to: string): void
  /**
   * Reads the merchant's translations into a language, for a document that a command is issuing. `wordings`
   * are the merchant's wordings of the document's messages in the shop's own language, by their keys.
   */
  readDocumentLanguage?(
    connection: Connection,
    rows: unknown,
    locale: string,
    wordings: DocumentLanguage['texts'],
  ): DocumentLanguage
}

/** What a command needs to issue a document in another language than the shop's own. */
export type DocumentLanguage = {
  /** Whether the merchant wants new invoices in the language of their order. */
  readonly isUsedForInvoices: boolean
  /** The merchant's wording of the document's messages, by their keys. */
  readonly texts: Readonly<Record<string, string>>
  /** Returns the translation of a text that the merchant wrote, or else the text itself. */
  readonly translate: Translate
}

/** A module whose `types` have these keys. See `Module`. */
type Typed<Key extends string> = { readonly types?: Readonly<Record<Key, unknown>> }

/**
 * Combines one of the `types` of all `Modules`. For example, the key `rows` gives all their table classes.
 */
export type Combined<Modules extends readonly Typed<Key>[], Key extends string> = Intersection<
  NonNullable<Modules[number]['types']>[Key]
>

/** A list of modules, from which the types of their table classes can be looked up. */
export type StateModules = readonly (ModuleState & Typed<'rows' | 'localRows'>)[]

/** The part of an application from which its databases are built. */
export type StateDefinition<Modules extends StateModules = StateModules> = {
  /** In dependency order, which is also the order in which they are created and started. */
  readonly modules: Modules
  readonly layout: Layout
  readonly commands: CommandTable
  readonly events: readonly Events[]
}
