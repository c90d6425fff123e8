import type { Core } from '#node/core/core.ts'
import { getTrustedMs } from '#node/core/log/calendar.ts'
import { sanitizeResponse } from '#node/shop/events/delivery/history.ts'
import { hourMs } from '#util/durations.ts'
import { damageHeartbeat, type Damage } from './messages.ts'

/**
 * How long repaired damage is still shown as a health issue. A repair may take only seconds, and the owners
 * must still get an alert.
 */
const repairedShownMs = hourMs

function isLater(one: Damage, other: Damage): boolean {
  if (one.foundAtMs !== other.foundAtMs) return one.foundAtMs > other.foundAtMs
  return (one.repairedAtMs ?? 0) > (other.repairedAtMs ?? 0)
}

/**
 * Tracks the latest damage that any member has found in the backup. Every member with `--backup-to` repeats
 * the finding in its heartbeat, so that the finding survives the member that made it, and another member can
 * repair the damage.
 */
export function createBackupDamage(core: Core, hasBackup: boolean) {
  const { clusterTime, failureDetector, fields, logger, metrics } = core
  let own: Damage | null = null

  if (hasBackup)
    fields.provide(damageHeartbeat, () => {
      own = findLatest()
      return own === null ? {} : { backupDamage: own }
    })

  /** Returns the latest damage, unless it was repaired more than an hour ago. */
  function findLatest(): Damage | null {
    let latest = own
    for (const id of failureDetector.livePeers()) {
      const { backupDamage } = damageHeartbeat.read(failureDetector.lastHeartbeat(id) ?? {})
      if (backupDamage !== undefined && (latest === null || isLater(backupDamage, latest)))
        latest = backupDamage
    }
    if (latest === null || latest.repairedAtMs === null) return latest
    return Math.abs(getTrustedMs(clusterTime) - latest.repairedAtMs) < repairedShownMs ? latest : null
  }

  /** Returns the damage that awaits its repair, or null. */
  function unrepaired(): Damage | null {
    const latest = findLatest()
    return latest?.repairedAtMs === null ? latest : null
  }

  return {
    unrepaired,
    latest: findLatest,

    /** Records new damage. `name` is the damaged object or file, or null if something is missing. */
    report(reason: string, name: string | null): void {
      const foundAtMs = Math.max(getTrustedMs(clusterTime), (findLatest()?.foundAtMs ?? 0) + 1)
      own = { reason: sanitizeResponse(reason), name, foundAtMs, repairedAtMs: null }
      metrics.add('backup_damages_total')
      logger.warn({ reason }, 'the backup is damaged')
    },

    /**
     * Records that the newest state can be restored again. Does nothing if newer damage was found after
     * `damage`.
     */
    markRepaired(damage: Damage): void {
      if (unrepaired()?.foundAtMs !== damage.foundAtMs) return
      own = { ...damage, repairedAtMs: getTrustedMs(clusterTime) }
      logger.info({}, 'the newest state can be restored from the backup again')
    },
  }
}

/** The object that `createBackupDamage` returns. */
export type BackupDamage = ReturnType<typeof createBackupDamage>
