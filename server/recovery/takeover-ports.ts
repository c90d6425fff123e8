/** Connects a takeover to the real network, the secret's file and the terminal. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Bucket } from '#node/ops/backup/bucket/port.ts'
import type { TakeoverPorts } from '#node/ops/backup/history/takeover.ts'
import { isRecoveryFile, readRecoveryFile } from '#server/backup/recovery-file.ts'
import type { takeoverFlags } from '#server/flags/backup-flags.ts'
import { type FlagValues, readFlagFile } from '#server/flags/command-line.ts'
import { systemRandom } from '#server/runtime/system.ts'
import { Keyring } from '#server/secrets/keyring.ts'

const shopTimeoutMs = 3_000

/** The flags of a takeover, and where its warnings go. The default is standard error. */
export type TakeoverFlags = Partial<FlagValues<typeof takeoverFlags>> & {
  readonly force?: boolean
  readonly report?: (line: string) => void
}

/**
 * Returns whether a Souk node responds at `url`. It checks for the `souk-node` header, because a proxy in
 * front of dead hosts responds too.
 */
async function isServedByNode(url: string): Promise<boolean> {
  try {
    const options = { redirect: 'manual', signal: AbortSignal.timeout(shopTimeoutMs) } as const
    const response = await fetch(new URL('/readyz', url), options)
    await response.body?.cancel()
    return response.headers.has('souk-node')
  } catch {
    return false
  }
}

/**
 * Returns what `souk restore --take-over` and `souk recover` need to find and stop the old shop. The shop's
 * secret and URL come from `source` if it is a recovery file, and otherwise from the flags.
 * @throws UsageError
 */
export function createTakeoverPorts(
  flags: TakeoverFlags,
  bucket: Bucket | null,
  source: string | null,
  isListening: TakeoverPorts['isListening'],
): TakeoverPorts {
  const settings = source !== null && isRecoveryFile(source) ? readRecoveryFile(source) : {}
  const secret =
    settings['SOUK_SECRET_FILE'] ??
    (flags.secretFile ? readFlagFile(flags.secretFile, '--secret-file') : null)
  const url = settings['SOUK_PUBLIC_URL'] ?? flags.publicUrl ?? null
  return {
    bucket,
    random: systemRandom(),
    sleep,
    isListening,
    askShop: async () => (url !== null && (await isServedByNode(url)) ? url : null),
    signer: secret === null ? null : new Keyring(secret),
    isForced: flags.force === true,
    report: flags.report ?? ((line) => void process.stderr.write(`${line}\n`)),
  }
}
