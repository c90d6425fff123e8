/**
 * The version of the format of data directories and backups, and what to tell an operator whose data has
 * another.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { invalidRequest } from '#util/field-errors.ts'
import { seePage } from '#util/pages.ts'

/**
 * The format version of data directories, backups and backed-up logs. This number never changes: a schema
 * change is made by a migration. Files from before the `baseline` may have the same number, and are
 * recognized only by the migrations that they lack.
 */
export const formatVersion = 111
/**
 * A format number above `formatVersion` normally means that a newer release wrote the data. But a number
 * above this limit was written by an old release.
 */
const formatVersionMax = 0xffff

/** The start of an SQLite file (https://www.sqlite.org/fileformat.html, section 1.3). */
const header = {
  magic: 'SQLite format 3\0',
  pageSize: 16,
  userVersion: 60,
  applicationId: 68,
  sizeBytes: 100,
}

/**
 * Returns the error text for data or a peer that is too old for this release, with the remedy. The text
 * begins with "it", so the caller must first name the subject.
 */
export function describeOldRelease(): string {
  return (
    'it is from 1.0.0-rc.2 or earlier, which this release does not support; nothing was changed. ' +
    'Upgrade or restore the shop with 1.0.0-rc.3 (commit a9019989) first, and take a new backup there. ' +
    seePage('old-upgrades')
  )
}

/** Returns why data of the format `version` can't be read, or null if it can. */
export function findFormatRefusal(version: number): string | null {
  if (version === formatVersion) return null
  return version > formatVersion && version <= formatVersionMax
    ? `format ${version} is newer than this release supports (${formatVersion}); start a newer Souk`
    : describeOldRelease()
}

/**
 * Checks that this release restores a backup of `version`.
 * @throws `invalid-request`
 */
export function checkBackupVersion(version: number): void {
  const refusal = findFormatRefusal(version)
  if (refusal !== null) throw invalidRequest(`this backup can't be restored: ${refusal}`)
}

/**
 * Returns the header and the size of a database file, or null if the file is missing or not a database. It
 * reads without SQLite, which would apply the file's WAL. Call it only while this process has not opened the
 * file, because closing a descriptor releases SQLite's locks.
 */
export function readHeader(path: string): { bytes: Buffer; sizeBytes: number } | null {
  using stack = new DisposableStack()
  const bytes = Buffer.alloc(header.sizeBytes)
  try {
    const descriptor = stack.adopt(openSync(path, 'r'), closeSync)
    readSync(descriptor, bytes)
    if (bytes.toString('latin1', 0, header.magic.length) !== header.magic) return null
    return { bytes, sizeBytes: fstatSync(descriptor).size }
  } catch {
    // Ignore the error. It occurs again, and is reported, when SQLite opens the file.
    return null
  }
}

/**
 * Returns the format version of a database file, or null if the file is missing, damaged or not of
 * `applicationId`. Like `readHeader`, call it only while this process has not opened the file.
 */
export function readFormatVersion(path: string, applicationId: number): number | null {
  const file = readHeader(path)
  if (file === null) return null
  const { bytes, sizeBytes } = file
  const id = bytes.readUInt32BE(header.applicationId)
  // Also accept a file of one page without an application id. In an older format, the header of a file stayed
  // empty until its first checkpoint.
  const isEmpty = id === 0 && sizeBytes === bytes.readUInt16BE(header.pageSize)
  return id === applicationId || isEmpty ? bytes.readUInt32BE(header.userVersion) : null
}
