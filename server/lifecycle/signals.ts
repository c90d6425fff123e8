/** Responds to signals, and to errors that nothing has caught. */

import { isatty } from 'node:tty'
import { findCulprit } from '#http/ops/extensions/scope.ts'
import { UsageError } from '#server/flags/command-line.ts'
import { isSoukError } from '#util/errors.ts'
import { withValues } from '#util/message.ts'
import type { Trouble } from '#util/troubles.ts'
import { readReloadableConfig } from './config-files.ts'
import type { ProcessParts } from './context.ts'
import { type Shutdown, failUnlessFenced } from './stop.ts'

/**
 * Returns whether a terminal is attached. SIGHUP stops the node if its terminal has closed, and otherwise
 * reloads.
 */
function hasTerminal(): boolean {
  return [0, 1, 2].some((descriptor) => isatty(descriptor))
}

/** Stops the node on SIGTERM and SIGINT, and reloads its files on SIGHUP. */
export function handleSignals(parts: ProcessParts, shutdown: Shutdown): void {
  process.on('SIGTERM', () => void shutdown.begin('SIGTERM'))
  process.on('SIGINT', () => void shutdown.begin('SIGINT'))
  const hadTerminal = hasTerminal()
  let hasReloadFailed = false
  const { self, troubles } = parts.node.api
  troubles.addLocal(() => (hasReloadFailed ? [describeFailedReload(self.node)] : []))
  process.on('SIGHUP', () => {
    if (hadTerminal && !hasTerminal()) void shutdown.begin('SIGHUP')
    else hasReloadFailed = !reload(parts)
  })
  process.on('uncaughtException', (error) => onUnhandled(parts, error, 'an unexpected error'))
  process.on('unhandledRejection', (error) => onUnhandled(parts, error, 'an unexpected rejection'))
}

/**
 * Handles an uncaught error. If it came from an extension, it is reported and the node keeps running, because
 * it hasn't touched the node's own state. Any other error ends the process.
 */
function onUnhandled(parts: ProcessParts, error: unknown, what: string): void {
  const scopes = parts.extensions.map((extension) => extension.scope)
  const culprit = findCulprit(scopes, error)
  if (culprit === null) failUnlessFenced(parts, error, what)
  else parts.node.api.extensions.reportFailure(culprit, 'its background work', error)
}

function describeFailedReload(node: string): Trouble {
  return {
    kind: 'reload-failed',
    nodes: [node],
    sentence: withValues('{node} could not reload its files, and may not start with them.', { node }),
    remedy: 'Its log names the file. Correct it, and reload again.',
  }
}

/** Reads the configuration files again. If one of them is invalid, it changes nothing and returns false. */
function reload(parts: ProcessParts): boolean {
  const { flags, gateways, reloadable, node, httpApp, logger } = parts
  try {
    const { keyring, ...files } = readReloadableConfig(flags, gateways)
    const { adminToken, logLevel } = files
    const sharedSettings = parts.readSharedSettings()
    parts.backupTarget.reload?.()
    reloadable.sharedSettings = sharedSettings
    reloadable.files = files
    node.api.certificates.retry()
    parts.keyring.replaceKeys(keyring)
    httpApp.setAdminToken(adminToken)
    logger.level = logLevel
    logger.info(
      { keys: keyring.ids, logLevel },
      'SIGHUP: reloaded the secret, the administrator token, the SMTP and heartbeat URLs, the ' +
        'payment and S3 keys, the certificate and the log level',
    )
    return true
  } catch (error) {
    if (!(error instanceof UsageError) && !isSoukError(error)) throw error
    logger.error({ reason: error.message }, 'SIGHUP: a file is invalid, so nothing was reloaded')
    return false
  }
}
