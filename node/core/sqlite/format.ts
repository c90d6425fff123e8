/**
 * The version of the format of data directories and backups, and what to tell an operator whose data has
 * another.
 */

import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { SoukError } from '../../util/errors.ts'
import { seePage } from '../../util/pages.ts'

/**
 * The format of a data directory, of a backup and of its log. It is frozen from 1.0.0-rc.2 on: a later
 * change is a migration.
 */
export const formatVersion = 111
/**
 * The format of 1.0.0-rc.1. Every release restores its backups, and none reads its directories or its log.
 */
export const oldestBackupVersion = 109
/** The last commit that reads each format that no release had. */
const lastCommits: { readonly [version: number]: string } = {
  100: 'c9a528cd',
  101: '2f8c3a0c',
  102: 'ab15db18',
  103: '988e2c6a',
  104: '79dc14b2',
  105: '39f9c072',
  106: 'c17a4673',
  107: 'fc4b9283',
  108: '37a8f531',
  110: 'd3f1fa34',
}
const lastCommitBefore100 = 'c16ba47a'
/** Older formats also used all numbers above this one. */
const formatVersionMax = 0xffff

/** The start of an SQLite file (https://www.sqlite.org/fileformat.html, section 1.3). */
const header = {
  magic: 'SQLite format 3\0',
  pageSize: 16,
  userVersion: 60,
  applicationId: 68,
  sizeBytes: 100,
}

/** Returns the steps that take a shop of 1.0.0-rc.1 to this release, beginning with `firstStep`. */
export function describeMove(firstStep: string): string {
  return (
    `To keep the shop, ${firstStep} with 1.0.0-rc.1 (commit bcd842cd), run \`souk backup FILE\` there, ` +
    'and restore FILE with this release into an empty data directory. ' +
    seePage('upgrade-from-rc1')
  )
}

/**
 * Returns why a data directory of `version` can't be read, or null if it can. `restart` says how to start
 * without data that no backup can bring along.
 */
export function findFormatRefusal(version: number, restart: string): string | null {
  if (version === formatVersion) return null
  if (version === oldestBackupVersion)
    return `it was written by 1.0.0-rc.1, and nothing was changed. ${describeMove('run it')}`
  return version > formatVersion && version <= formatVersionMax
    ? `format ${version} is newer than this release supports (${formatVersion}); start a newer Souk`
    : 'its format is older than this version of Souk reads, and nothing was changed; ' +
        `commit ${lastCommits[version] ?? lastCommitBefore100} reads it. To start afresh, ${restart}`
}

function isBackupVersion(version: number): boolean {
  return version >= oldestBackupVersion && version <= formatVersion
}

/**
 * Checks that this release restores a backup of `version`.
 * @throws `invalid-request`
 */
export function checkBackupVersion(version: number): void {
  if (isBackupVersion(version)) return
  const refusal = findFormatRefusal(version, 'create a new shop and import its catalog')
  throw new SoukError('invalid-request', `this backup can't be restored: ${refusal}`)
}

/**
 * Yields the blocks of a backup's database with this release's format in the header. Migrations do the rest.
 */
export function* adoptBackup(blocks: Iterable<Uint8Array>): Generator<Uint8Array> {
  let isFirst = true
  for (const block of blocks) {
    const copy = isFirst && block.byteLength >= header.sizeBytes ? Buffer.from(block) : null
    if (copy !== null && isBackupVersion(copy.readUInt32BE(header.userVersion)))
      copy.writeUInt32BE(formatVersion, header.userVersion)
    isFirst = false
    yield copy ?? block
  }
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
    // Opening the database reports the reason.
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
  // In an older format, the header of a file stayed empty until its first checkpoint.
  const isEmpty = id === 0 && sizeBytes === bytes.readUInt16BE(header.pageSize)
  return id === applicationId || isEmpty ? bytes.readUInt32BE(header.userVersion) : null
}
