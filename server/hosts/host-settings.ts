/** Which settings the hosts of a shop share, and which of them name files. */

import { mapValues } from 'es-toolkit/object'
import { environmentName, type Variables } from '#server/flags/command-line.ts'
import { splitHostPort } from '#server/flags/flag-values.ts'
import { nodeFlags } from '#server/flags/flags.ts'
import { isWildcard } from '#server/network/reachable.ts'

/** The flags that are specific to one host, and so are not shared with other hosts. */
const ownFlags: readonly string[] = [
  'name',
  'data',
  'machine-id',
  'shop',
  'p2p-public',
  'node-url',
  'join',
  'expect',
  'capacity',
  'zone',
  'not-eligible',
  'log-level-file',
  'recovery-file',
  'configure-socket',
] satisfies (keyof typeof nodeFlags)[]

const sharedVariables = new Set([
  ...Object.keys(nodeFlags)
    .filter((flag) => !ownFlags.includes(flag))
    .map(environmentName),
  'NODE_EXTRA_CA_CERTS',
])

/** Returns whether a joining host gets this environment variable from a member. */
export function isShared(variable: string): boolean {
  return sharedVariables.has(variable)
}

/**
 * The settings that are listen addresses, each with a replacement for its host part. If such a setting has
 * this host's own IP address, a joining host gets the replacement instead.
 */
const listenHosts = new Map([
  ['SOUK_P2P', '[::]'],
  ['SOUK_HTTPS', '[::]'],
  ['SOUK_HTTP_REDIRECT', '[::]'],
  ['SOUK_DNS', '[::]'],
  // Listen on loopback, because these ports are not encrypted and must not become public.
  ['SOUK_HTTP', '127.0.0.1'],
  ['SOUK_ADMIN_HTTP', '127.0.0.1'],
])

/** Returns whether a setting is a listen address that only one host has, such as `10.0.0.1:9080`. */
export function isHostSpecific(variable: string, value: string): boolean {
  if (!listenHosts.has(variable) || value === '' || isWildcard(value)) return false
  return !['127.0.0.1', '::1', 'localhost'].includes(splitHostPort(value).host)
}

/**
 * Returns the shared settings in a form that another host can use. A listen address with this host's own IP
 * address keeps only its port.
 */
export function toPortable(variables: Variables): Variables {
  return mapValues(
    Object.fromEntries(Object.entries(variables).filter(([name]) => isShared(name))),
    (value, name) =>
      isHostSpecific(name, value) ? `${listenHosts.get(name)}:${splitHostPort(value).port}` : value,
  )
}

/**
 * Returns the variables that `souk configure --sync` copies. It leaves out the currency, and each host's own
 * addresses for peers and operators.
 */
export function listSyncedVariables(): string[] {
  return [...sharedVariables].filter((name) => !/^SOUK_(P2P|HTTP|ADMIN_HTTP|CURRENCY)$/.test(name))
}

/** Returns the name in /etc/souk of the file that a variable names, or null if its value is not a file. */
export function toFileName(variable: string): string | null {
  if (variable === 'SOUK_SECRET_FILE') return 'cluster-secret'
  if (variable === 'SOUK_RECOVERY_FILE') return 'recovery-file'
  if (variable === 'NODE_EXTRA_CA_CERTS') return 'extra-ca-certs'
  return /^SOUK_(\w+)_FILE$/.exec(variable)?.[1]?.toLowerCase().replaceAll('_', '-') ?? null
}

/**
 * Replaces the value of each variable that names a file, for example its path by its content. Empty values
 * are left alone.
 */
export function mapFiles(variables: Variables, replace: (value: string, name: string) => string): Variables {
  return mapValues(variables, (value, variable) => {
    const name = toFileName(variable)
    return name === null || value === '' ? value : replace(value, name)
  })
}
