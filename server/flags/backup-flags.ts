/** The flags that say where backups go, and which one to restore. */

import { z } from 'zod'
import { hourMs } from '#util/durations.ts'
import { UsageError, type FlagTable, type FlagValues } from './command-line.ts'
import { duration, wholeNumber } from './flag-values.ts'

const keepDefault = 24
const keepDaysDefault = 30

/** The flags that say how to reach a bucket, and how to read a backup. */
export const s3Flags = {
  's3-endpoint': {
    value: 'URL',
    help:
      'the S3-compatible service; the bucket’s name goes into the path, or replaces {bucket} in the host ' +
      '(default: Amazon S3)',
    schema: z
      .string()
      .refine(
        (text) => /^https?:\/\/[^\s/@?#]+(\/[\w./-]*)?$/.test(text) && URL.canParse(text),
        'a URL such as https://s3.example, without credentials',
      )
      .transform((text) => text.replace(/\/$/, '')),
  },
  's3-region': {
    value: 'NAME',
    help:
      'region of the bucket (default: AWS_REGION, that of an Amazon or Backblaze endpoint, ' +
      'or else us-east-1)',
    schema: z.string().regex(/^[\w-]{1,64}$/, 'a name such as eu-central-1'),
  },
  's3-credentials-file': {
    value: 'FILE',
    help:
      'file with aws_access_key_id and aws_secret_access_key; ' +
      'SIGHUP reloads it (default: AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)',
  },
  'backup-key-file': {
    value: 'FILE',
    help: 'the key that encrypts backups: a file of age-keygen, or the shop’s recovery file',
  },
} as const satisfies FlagTable
/** The values of `s3Flags`. */
export type S3Flags = FlagValues<typeof s3Flags>

/** The backup flags of a node. */
export const backupFlags = {
  'backup-to': {
    value: 'DIR_OR_URL',
    help: 'where to back up continuously: s3://BUCKET/PREFIX, or a directory that all hosts share',
  },
  'backup-every': {
    value: 'TIME',
    help: 'how often to take a full or differential backup; the log is uploaded continuously (default 1h)',
    schema: duration,
  },
  'backup-keep': {
    value: 'N',
    help:
      'how many recent backups to keep, with the full backups and log that they need ' +
      `(default ${keepDefault})`,
    schema: wholeNumber(1, 100_000),
  },
  'backup-keep-days': {
    value: 'N',
    help: `for how many days to also keep each day’s first full backup (default ${keepDaysDefault})`,
    schema: wholeNumber(0, 3_650),
  },
  ...s3Flags,
  'recovery-file': {
    value: 'FILE',
    help:
      'the recovery file that `souk init` wrote; the dashboard reminds ' + 'the owner to store it elsewhere',
  },
} as const satisfies FlagTable

const timeHelp = 'a time with its zone, such as 2027-01-31T14:05:00Z or 2027-01-31T15:05+01:00'

/**
 * Parses an instant into milliseconds. It must name its zone, because the server's may not be the operator's.
 */
const instant = z
  .string()
  .transform((text) =>
    text
      .replace(/ ?UTC$/, 'Z')
      .replace(' ', 'T')
      .replace(/(T\d\d:\d\d)(?=[Z+-])/, '$1:00'),
  )
  .pipe(z.iso.datetime({ offset: true, error: timeHelp }))
  .transform(Date.parse)

/** The flags that choose what to restore from a bucket. */
export const restoreFlags = {
  to: { value: 'TIME', help: `go back to ${timeHelp}`, schema: instant, typed: true },
  cluster: {
    value: 'ID',
    help: 'id of the cluster or forked history to restore, if several have written to the bucket',
    schema: z.string().regex(/^[0-9a-f]{8,32}$/, 'at least 8 digits of a cluster id'),
    typed: true,
  },
  'allow-incomplete': { help: 'restore what is intact if an object is missing or damaged', typed: true },
  copy: { help: 'make the shop a copy, which sends nothing and writes no backups', typed: true },
  'take-over': { help: 'restore as the live shop, which stops the cluster that it replaces', typed: true },
  force: { help: 'replace a shop that is still running: stop it, and wait for its last orders', typed: true },
} as const satisfies FlagTable

/**
 * The flags with which `souk restore --take-over` and `souk recover` check whether the old shop is still
 * running, and stop it.
 */
export const takeoverFlags = {
  'backup-to': { ...backupFlags['backup-to'], help: 'the shop’s backups (default: this host’s setting)' },
  'secret-file': {
    value: 'FILE',
    help: 'the shop’s cluster secret, needed to stop the old hosts',
  },
  'public-url': {
    value: 'URL',
    help: 'the shop’s URL, to check that it is down',
    schema: z.url(),
  },
} as const satisfies FlagTable

/**
 * Returns true for `--copy`, and false for `--take-over`.
 * @throws UsageError unless exactly one of them is given.
 */
export function chooseCopy({
  takeOver,
  copy,
}: Pick<FlagValues<typeof restoreFlags>, 'takeOver' | 'copy'>): boolean {
  if (takeOver !== copy) return copy
  throw new UsageError(
    'add either --copy, for a rehearsal or a staging shop that sends nothing, ' +
      'or --take-over, to make this the live shop and stop the old one for good',
  )
}

/** A parsed `s3://` URL. `prefix` is empty, or ends with a slash. */
export type BucketAddress = { readonly url: string; readonly name: string; readonly prefix: string }

/**
 * Parses `s3://BUCKET/PREFIX`. Returns null for a path.
 * @throws UsageError, whose message doesn't repeat the text, because the text may contain an access key.
 */
export function parseBucketUrl(text: string): BucketAddress | null {
  if (!/^(s3:|[a-z][a-z0-9+]*:\/\/)/i.test(text)) return null
  const [, name, path = ''] = /^s3:\/\/(\w[\w.-]{1,254})((?:\/[\w-][\w.-]*)*)\/?$/.exec(text) ?? []
  if (name === undefined)
    throw new UsageError(
      'a backup’s URL is s3://BUCKET/PREFIX, with letters, digits, dots, dashes and underscores; ' +
        'name the service with --s3-endpoint',
    )
  return { url: `s3://${name}${path}`, name, prefix: `${path}/`.slice(1) }
}

/**
 * Returns where and how often this node backs up, or null if it does not.
 * @throws UsageError
 */
export function checkBackupFlags(flags: FlagValues<typeof backupFlags>) {
  const { backupTo, backupEvery, backupKeep, backupKeepDays } = flags
  if (backupTo !== null)
    return {
      to: parseBucketUrl(backupTo) ?? backupTo,
      everyMs: backupEvery ?? hourMs,
      keep: backupKeep ?? keepDefault,
      keepDays: backupKeepDays ?? keepDaysDefault,
    }
  if (backupEvery !== null) throw new UsageError('--backup-every has no effect without --backup-to')
  if (backupKeep !== null) throw new UsageError('--backup-keep has no effect without --backup-to')
  if (backupKeepDays !== null) throw new UsageError('--backup-keep-days has no effect without --backup-to')
  return null
}
