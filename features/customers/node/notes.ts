import { z } from 'zod'
import { formatInstant } from '#node/core/log/outcome.ts'
import { command, failed, succeeded } from '#node/core/module.ts'
import { Table } from '#node/core/state/table.ts'
import type { OrderRows } from '#node/shop/orders/orders-table.ts'
import type { Describe } from '#util/audit.ts'
import type { OrderId, UserId } from '#util/ids.ts'
import { withValues } from '#util/message.ts'
import { noteSchema, type Note } from './customer.ts'

/** The maximum number of notes that one order or account can have. */
const notesMax = 100

/** The tables that notes need. */
export type NoteRows = OrderRows & { readonly notes: NoteTable }

/**
 * The table `staff_notes`. Triggers delete a note when its order's contact or its account is deleted. When an
 * order's email address is changed, its notes about the customer move to another order that still has the
 * old address.
 */
export class NoteTable extends Table {
  get(id: number): Note | null {
    return this.connection.oneJson('SELECT json FROM staff_notes WHERE id = ?', id)
  }

  /** Returns the notes of an order or an account, newest first. */
  list(subject: string): Note[] {
    return this.connection.allJson('SELECT json FROM staff_notes WHERE subject = ? ORDER BY id DESC', subject)
  }

  /** Returns an unused negative id. One command imports many notes, so their ids can't be log indexes. */
  nextImportedId(): number {
    const lowest = this.connection.number('SELECT id FROM staff_notes ORDER BY id LIMIT 1')
    return Math.min(lowest, 0) - 1
  }

  insert(note: Note): void {
    const { id, subject } = note
    this.connection.run(
      'INSERT INTO staff_notes (id, subject, json) VALUES (?, ?, ?)',
      id,
      subject,
      JSON.stringify(note),
    )
  }

  delete(id: number): void {
    this.connection.run('DELETE FROM staff_notes WHERE id = ?', id)
  }
}

/**
 * Returns the audit log entry for adding or deleting a note. The entry omits the note's text, which is
 * personal data. For the same reason, it identifies a customer only by the order or account that the note is
 * attached to.
 */
function describeNote(rows: NoteRows, id: string, isAboutCustomer: boolean, verb: string): Describe {
  const subject = rows.orders.getHead(id as OrderId)?.number ?? ''
  const action = `${isAboutCustomer ? 'customer' : 'order'}.${verb}`
  return () => [{ action, subject, subjectId: id, changes: [] }]
}

/** Adds a note. The result is its id. */
export const addNote = command('note.add', {
  level: 1,
  body: noteSchema.omit({ id: true, at: true }),
  isRepeatableForDay: true,
  apply({ notes, orders, accounts }: NoteRows, note, { index, atMs }) {
    const { subject, isAboutCustomer } = note
    const found =
      orders.getHead(subject as OrderId) ?? (isAboutCustomer ? accounts.get(subject as UserId) : null)
    if (found === null) return failed('not-found', 'there is no such order or customer')
    if (notes.list(subject).length >= notesMax)
      return failed('conflict', withValues('there are {count} notes already', { count: notesMax }))
    orders.addContactRow(subject as OrderId)
    notes.insert({ id: index, ...note, at: formatInstant(atMs) })
    return succeeded(index)
  },
  audit: (rows, { subject, isAboutCustomer }) => describeNote(rows, subject, isAboutCustomer, 'note-added'),
})

/** Deletes a note. If `authorId` is given, the note must have been written by that author. */
export const deleteNote = command('note.delete', {
  level: 1,
  body: z.object({ id: z.int(), isAboutCustomer: z.boolean(), authorId: noteSchema.shape.authorId }),
  apply({ notes }: NoteRows, { id, isAboutCustomer, authorId }) {
    const note = notes.get(id)
    if (note?.isAboutCustomer !== isAboutCustomer) return failed('not-found', 'there is no such note')
    if (authorId !== undefined && note.authorId !== authorId)
      return failed('forbidden', 'your role may delete only your own notes')
    notes.delete(id)
    return succeeded(null)
  },
  audit(rows, { id }) {
    const note = rows.notes.get(id)
    return note === null ? () => [] : describeNote(rows, note.subject, note.isAboutCustomer, 'note-deleted')
  },
})
