/** The recovery file: all that a restore needs. It is an age identity file, with the settings in comments. */

import { hash } from 'node:crypto'
import { closeSync, existsSync, openSync, readFileSync, readSync, statSync } from 'node:fs'
import { UsageError, type Variables } from '#server/flags/command-line.ts'
import { tryParseJson } from '#util/json.ts'
import { BackupKey } from './backup-key.ts'

const title = '# Souk recovery file'
/**
 * The settings that are left out of the recovery file's checksum (its "code"), because a restored shop can do
 * without them or they may differ by host. Changing any other setting changes the checksum, which shows that
 * the stored file is outdated. Don't add a setting that an existing release has, or the checksums in stored
 * files would no longer match.
 */
const incidentalPattern = /^SOUK_(LOG_LEVEL|HTTP|HTTPS|HTTP_REDIRECT|P2P)$/

function computeCode(settings: Variables): string {
  const names = Object.keys(settings).filter((name) => !incidentalPattern.test(name))
  const digits = hash('sha256', JSON.stringify(settings, names.toSorted()))
  return `${digits.slice(0, 4)}-${digits.slice(4, 8)}`
}

/** Returns the recovery file for the settings that all hosts share. They must have a backup key. */
export function formatRecoveryFile(settings: Variables): string {
  const { SOUK_BACKUP_KEY_FILE: key = '', ...others } = settings
  const { identity } = new BackupKey(key)
  const domain = URL.parse(settings['SOUK_PUBLIC_URL'] ?? '')?.hostname ?? 'DOMAIN'
  return [
    `${title} of ${domain}`,
    '#',
    '# Store it away from the hosts and the bucket, as in a password manager. ' +
      'Without it, no backup can be read.',
    '# With it, anybody can read them, and take over the shop.',
    '#',
    '# To rehearse, run this on a spare host with a name of its own. The live shop is not affected.',
    `#   sudo souk init --domain copy.${domain} --restore THIS_FILE --copy`,
    '#',
    '# Only after a disaster, run this. It stops the live shop for good, and mails real customers.',
    `#   sudo souk init --domain ${domain} --restore THIS_FILE --take-over`,
    '#',
    '# To decrypt a backup by hand:',
    '#   age --decrypt --identity THIS_FILE BACKUP',
    '#',
    ...Object.keys(others)
      .toSorted()
      .map((name) => `# ${name}=${JSON.stringify(others[name])}`),
    identity,
    `# Code: ${computeCode({ ...others, SOUK_BACKUP_KEY_FILE: `${identity}\n` })}`,
    '',
  ].join('\n')
}

/** Returns whether a path names a recovery file. It returns false for a bucket's URL. */
export function isRecoveryFile(path: string): boolean {
  // Don't pass an `s3:` URL to `stat`. As a relative path, it fails with EACCES when `sudo -u souk` runs in a
  // private home directory.
  if (path.startsWith('s3:')) return false
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) return false
  const start = Buffer.alloc(256)
  using files = new DisposableStack()
  readSync(files.adopt(openSync(path, 'r'), closeSync), start)
  // Ignore leading whitespace, because an editor may have added a byte order mark or empty lines.
  return start.toString().trimStart().startsWith(title)
}

/**
 * Returns the settings in a recovery file. A setting that names a file has the file's content instead of its
 * path.
 * @throws UsageError if it is not a recovery file, or was changed or cut short, for example by copying it by
 * hand.
 */
export function readRecoveryFile(path: string): Variables {
  if (!isRecoveryFile(path)) throw new UsageError(`${path} is not a recovery file`)
  const text = readFileSync(path, 'utf8').replaceAll('\r', '')
  const entries = [...text.matchAll(/^# ([A-Z\d_]+)=(".*")$/gm)].map(([, name, json]) => [
    name,
    tryParseJson(json!),
  ])
  const settings = {
    ...Object.fromEntries(entries.filter(([, value]) => typeof value === 'string')),
    SOUK_BACKUP_KEY_FILE: `${new BackupKey(text).identity}\n`,
  } as Variables
  if (!text.includes(`# Code: ${computeCode(settings)}`))
    throw new UsageError(
      `${path} was changed or cut short. It still serves as --backup-key-file, ` +
        'with the other settings as flags',
    )
  return settings
}

/**
 * Returns the code (a checksum of the settings) in a host's recovery file. Returns null if the file doesn't
 * exist, which is normal once the operator has moved it off the host.
 */
export function readRecoveryCode(path: string | null): string | null {
  if (path === null || !existsSync(path)) return null
  return /^# Code: (\S+)$/m.exec(readFileSync(path, 'utf8'))?.[1] ?? null
}
