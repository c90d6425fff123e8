/** Reads and validates the files that a node's flags name. */

import { isSessionToken } from '#http/core/auth/tokens.ts'
import type { SmtpClient } from '#node/shop/mail/port.ts'
import type { GatewayDefinition } from '#node/shop/payments/gateway.ts'
import { readBackupKey } from '#server/backup/backup-key.ts'
import { readFlagFile, UsageError } from '#server/flags/command-line.ts'
import type { NodeFlags } from '#server/flags/flags.ts'
import { readOwnCertificate } from '#server/https/https.ts'
import { createSmtpClient } from '#server/mail/smtp-client.ts'
import { parseSmtpUrl } from '#server/mail/smtp-url.ts'
import { listBuiltInGateways, readGatewaySecrets } from '#server/payment-gateways/ports.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { logLevels, type LogLevel } from '#util/log-level.ts'

/** Minimum length of the admin token. A shorter one could be guessed. */
const adminTokenLengthMin = 16

function readAdminToken(path: string): string {
  const token = readFlagFile(path, '--admin-token-file').trim()
  if (token.length < adminTokenLengthMin) {
    throw new UsageError(`--admin-token-file: ${path} holds fewer than ${adminTokenLengthMin} characters`)
  }
  if (isSessionToken(token)) throw new UsageError(`--admin-token-file: ${path} looks like a session token`)
  return token
}

function readLogLevel(path: string): LogLevel {
  const text = readFlagFile(path, '--log-level-file').trim()
  const level = logLevels.find((known) => known === text)
  if (level === undefined)
    throw new UsageError(`--log-level-file: ${path} holds none of ${logLevels.join(', ')}`)
  return level
}

function loadSmtpClient({ smtpUrl, smtpUrlFile }: NodeFlags): SmtpClient | null {
  const [url, flag] = readUrl('smtp-url', smtpUrl, smtpUrlFile)
  return url === '' ? null : createSmtpClient(parseSmtpUrl(url, flag))
}

function readHeartbeatUrl({ heartbeatUrl, heartbeatUrlFile }: NodeFlags): string | null {
  const [text, flag] = readUrl('heartbeat-url', heartbeatUrl, heartbeatUrlFile)
  if (text === '') return null
  if (!/^https?:\/\/\S+$/.test(text) || !URL.canParse(text))
    throw new UsageError(`--${flag}: a URL such as https://monitor.example/ping/TOKEN`)
  return text
}

/**
 * Reads the configuration that is in files, at startup and on SIGHUP. Throws if any file is unreadable or
 * invalid.
 */
export function readReloadableConfig(
  flags: NodeFlags,
  gateways: readonly GatewayDefinition[] = listBuiltInGateways(flags),
) {
  // Validate the backup key file, although a new key takes effect only at the next restart. That way a reload
  // reports an invalid key before it can make the restart fail.
  readBackupKey(flags.backupKeyFile)
  return {
    keyring: new Keyring(readFlagFile(flags.secretFile, '--secret-file')),
    adminToken: readAdminToken(flags.adminTokenFile),
    gatewaySecrets: readGatewaySecrets(gateways),
    logLevel: flags.logLevelFile === null ? flags.logLevel : readLogLevel(flags.logLevelFile),
    certificate: readOwnCertificate(flags.https, readFlagFile),
    smtp: loadSmtpClient(flags),
    heartbeatUrl: readHeartbeatUrl(flags),
  }
}

/** Returns a secret URL from its flag or from the flag's file, with the name of the flag that gave it. */
function readUrl(name: string, given: string | null, path: string | null): [url: string, flag: string] {
  if (path === null) return [given?.trim() ?? '', name]
  return [readFlagFile(path, `--${name}-file`).trim(), `${name}-file`]
}
