/** Configures the HTTP application from the flags. */

import { createHttp, type HttpApp } from '#http/app.ts'
import type { SoukNode } from '#node/node.ts'
import { readRecoveryCode } from '#server/backup/recovery-file.ts'
import { features } from '#server/features.ts'
import type { ProcessContext } from './context.ts'

/** Creates the HTTP application without opening a port. */
export function createHttpApp(context: ProcessContext, node: SoukNode): HttpApp {
  const { flags, keyring, logger, version, passwordLinks, extensions } = context
  const { publicUrl, trustedProxies, shoppersPerAddress, corsOrigins } = flags
  const httpApp = createHttp({
    node: node.api,
    signer: keyring,
    adminToken: context.reloadable.files.adminToken,
    logger,
    now: () => Date.now(),
    version,
    publicUrl,
    shopUrl: flags.shopUrl,
    adminUrl: flags.adminUrl,
    hasAdminPort: flags.adminHttp !== null,
    passwordLinks,
    readRecoveryCode: () => readRecoveryCode(flags.recoveryFile),
    trustedProxies,
    shoppersPerAddress,
    ...(flags.disableBudgets ? { budgets: {} } : {}),
    corsOrigins,
    features,
    extensions,
  })
  httpApp.loadAssets()
  return httpApp
}
