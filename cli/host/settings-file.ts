/** Reads and edits /etc/souk/souk.env, the `EnvironmentFile` of the service. */

import { readFileSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { getErrorCode } from '#cli/errors.ts'
import { UsageError, type Variables } from '#server/flags/command-line.ts'
import { trustAuthorities } from '#server/network/extra-ca.ts'
import { deriveNodeUrl } from '#server/network/reachable.ts'
import { stripBom } from '#util/bom.ts'

/** The directory of the service's settings and secrets. */
export const configDirectory = '/etc/souk'
/** The service's data directory, unless the settings name another. */
export const defaultDataDirectory = '/var/lib/souk'
/** The socket of deploy/systemd/souk-configure.socket. */
export const configureSocket = '/run/souk-configure/socket'
/** The name of the settings file in `configDirectory`. */
export const settingsFileName = 'souk.env'

const heading = '# The settings of this node. `sudo souk configure` checks and applies changes.\n'

/** Returns the text of a file, or null if reading fails with one of `codes`. */
export function readIfPresent(path: string, codes: readonly string[] = ['ENOENT']): string | null {
  try {
    return readFileSync(path, 'utf8')
  } catch (error) {
    if (codes.includes(getErrorCode(error) ?? '')) return null
    throw error
  }
}

/** Parses the text of a settings file. */
export function parseSettings(text: string | null): Variables {
  return { ...parseEnv(stripBom(text ?? '')) } as Variables
}

/** Formats a `NAME=value` line, quoted so that systemd and Node.js parse the same value. */
function formatLine(name: string, value: string): string {
  if (/^[\w.,:/@[\]-]+$/.test(value)) return `${name}=${value}`
  if (!/['\n\r]/.test(value)) return `${name}='${value}'`
  if (!/["\\\n\r]/.test(value)) return `${name}="${value}"`
  throw new UsageError(`${name}: a setting can't hold a line break, or both kinds of quotes`)
}

/**
 * Returns the text with the changed variables. An empty value removes one. All other lines stay.
 * @throws UsageError
 */
export function editSettings(text: string | null, changes: Variables): string {
  const current = parseSettings(text)
  const changed = new Map(Object.entries(changes).filter(([name, value]) => (current[name] ?? '') !== value))
  const lines = stripBom(text ?? heading)
    .trimEnd()
    .split('\n')
  const unchanged = lines.filter((line) => !changed.has(/^\s*(\w+)\s*=/.exec(line)?.[1] ?? ''))
  const added = [...changed].flatMap(([name, value]) => (value === '' ? [] : [formatLine(name, value)]))
  return `${[...unchanged, ...added].join('\n')}\n`
}

/** Returns the URL at which commands on this host reach a node with these settings. */
export function toLocalUrl({ SOUK_ADMIN_HTTP, SOUK_HTTP }: Variables): string {
  return deriveNodeUrl(SOUK_ADMIN_HTTP || SOUK_HTTP || '[::]:8080', '127.0.0.1:0')
}

/** Returns the service's data directory. */
export function readDataDirectory(): string {
  return (
    parseSettings(readIfPresent(`${configDirectory}/${settingsFileName}`))['SOUK_DATA'] ??
    defaultDataDirectory
  )
}

/**
 * Returns default flags for the other commands, taken from the service's settings: the node's URL, and the
 * backup settings. As a side effect, this process trusts the service's extra certificate authorities. Returns
 * nothing unless the caller may read the settings, which only root and the service may.
 */
export function readCommandDefaults(): Variables {
  const text = readIfPresent(`${configDirectory}/${settingsFileName}`, ['ENOENT', 'EACCES'])
  if (text === null) return {}
  const settings = parseSettings(text)
  trustAuthorities(readIfPresent(settings['NODE_EXTRA_CA_CERTS'] ?? '', ['ENOENT', 'EACCES']) ?? '')
  const backups = Object.fromEntries(
    Object.entries(settings).filter(([name]) =>
      /^SOUK_(BACKUP_TO$|BACKUP_EVERY$|BACKUP_KEY_FILE$|PUBLIC_URL$|SECRET_FILE$|S3_)/.test(name),
    ),
  )
  return { ...backups, SOUK_URL: toLocalUrl(settings) }
}
