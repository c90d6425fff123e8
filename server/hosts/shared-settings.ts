/** The settings in which the nodes of a shop must agree. See node/ops/agreement. */

import { readFileSync } from 'node:fs'
import { BlockList } from 'node:net'
import { mapValues } from 'es-toolkit/object'
import type { SharedSettings } from '#node/ops/agreement/agreement.ts'
import { readBackupKey } from '#server/backup/backup-key.ts'
import { readS3Credentials } from '#server/backup/s3-credentials.ts'
import { environmentName, toCamelCase, type Variables } from '#server/flags/command-line.ts'
import { nodeFlags, type NodeFlags } from '#server/flags/flags.ts'
import { Keyring } from '#server/secrets/keyring.ts'
import { isShared } from './host-settings.ts'

/**
 * The shared flags that are not compared: they may differ between hosts, the cluster checks them itself, or
 * they are compared as part of another flag.
 */
const ignoredFlags: readonly string[] = [
  'http',
  'admin-http',
  'p2p',
  'http-redirect',
  'dns',
  'log-level',
  'currency',
  'tls-key-file',
  'smtp-url-file',
  'heartbeat-url-file',
] satisfies (keyof typeof nodeFlags)[]

/**
 * Returns a file's trimmed text, or null if it can't be read. That needs no error here, because the node has
 * already checked the files that it needs.
 */
function readText(path: string | null | undefined): string | null {
  try {
    return path ? readFileSync(path, 'utf8').trim() : null
  } catch {
    return null
  }
}

function toForm(value: unknown): string {
  const plain = value instanceof BlockList ? value.rules : value
  return JSON.stringify(Array.isArray(plain) ? [...new Set(plain.map(String))].sort() : (plain ?? null))
}

const toForms = (values: Readonly<Record<string, unknown>>): SharedSettings =>
  mapValues(values, (value) => [toForm(value)])

/**
 * Returns the values to compare for flags whose text is not enough, such as the content of a file instead of
 * its path.
 */
function readContents(flags: NodeFlags) {
  const { backups } = flags
  const s3 = typeof backups?.to === 'object' ? readS3Credentials(flags.s3CredentialsFile) : null
  return {
    https: flags.https !== null,
    // Compare only whether `--tls-cert-file` is set, because each host may have its own certificate.
    'tls-cert-file': flags.tlsCertFile !== null,
    'secret-file': new Keyring(readText(flags.secretFile) ?? '').sign('hello', ''),
    'admin-token-file': readText(flags.adminTokenFile),
    'smtp-url': readText(flags.smtpUrlFile) || flags.smtpUrl,
    'heartbeat-url': readText(flags.heartbeatUrlFile) || flags.heartbeatUrl,
    'stripe-key-file': readText(flags.stripeKeyFile),
    'stripe-webhook-secret-file': readText(flags.stripeWebhookSecretFile),
    'paypal-credentials-file': readText(flags.paypalCredentialsFile),
    // Compare neither a backup directory's path nor temporary credentials. Each host may mount the directory
    // elsewhere, and gets temporary credentials of its own.
    'backup-to': typeof backups?.to === 'string' ? 'directory' : backups?.to.url,
    's3-credentials-file': s3?.sessionToken === undefined ? s3 : 'temporary',
  }
}

/** Returns the values of the flags whose default is not in the flag table. */
function listDerived({ nodeConfig, backups, https }: NodeFlags): Readonly<Record<string, unknown>> {
  return {
    heartbeat: nodeConfig.heartbeatMs,
    'acme-url': https?.directoryUrl,
    alias: https?.aliases,
    'backup-every': backups?.everyMs,
    'backup-keep': backups?.keep,
    'backup-keep-days': backups?.keepDays,
  }
}

/**
 * Returns a function that reads the settings which all nodes must share. It is called at startup and on each
 * reload, and throws UsageError or SoukError if a file is invalid. `variables` has the flags' unparsed
 * values.
 */
export function createSettingsReader(
  flags: NodeFlags,
  variables: Variables,
  extensions: readonly { readonly name: string; readonly hash: string }[] = [],
): () => SharedSettings {
  const derived = listDerived(flags)
  const given = Object.keys(nodeFlags)
    .filter((flag) => isShared(environmentName(flag)) && !ignoredFlags.includes(flag))
    .map((flag) => {
      const value = derived[flag] ?? flags[toCamelCase(flag) as keyof NodeFlags]
      return [flag, [toForm(value), `given ${variables[environmentName(flag)] ?? ''}`]] as const
    })
  // Read these files only once, because the node also reads them only at its start, and not on a reload.
  const fixed = toForms({
    // Don't sort the extensions. Their order must agree too, because it decides the order of their content in
    // a page's slots.
    extension: extensions.map(({ name, hash }) => `${name} ${hash}`).join(),
    'backup-key-file': readBackupKey(flags.backupKeyFile)?.identity,
    NODE_EXTRA_CA_CERTS: readText(variables['NODE_EXTRA_CA_CERTS']),
  })
  return () => ({ ...Object.fromEntries(given), ...fixed, ...toForms(readContents(flags)) })
}
