/**
 * Lists every kind of trouble (a problem that needs an operator), and how the status, the dashboard, the
 * alerts and the metrics treat it.
 */

type Traits = {
  /**
   * - `critical`: the shop is losing sales or data now.
   * - `warning`: it will if nobody acts.
   * - `info`: normal for a while, such as when a host joins. The dashboard omits it, and its alert is sent
   *   later.
   */
  readonly severity: 'critical' | 'warning' | 'info'
  /** The page in docs/operating/troubles/ that says what to do. */
  readonly page: string
  /**
   * True if `souk status --wait` does not wait for this trouble to end, because restarting a node does not
   * make it worse. For example, a payment gateway that refuses its key must not hold up the rolling restart
   * that installs the new key.
   */
  readonly allowsRestart?: true
  /**
   * True if the servers are fine, and the merchant has to act. `/statusz` ignores such a trouble, which may
   * last for days, so that it can't hide a technical failure.
   */
  readonly isMerchantTask?: true
}

const critical = (page: string): Traits => ({ severity: 'critical', page })
const warning = (page: string): Traits => ({ severity: 'warning', page })
const allowingRestart = (traits: Traits): Traits => ({ ...traits, allowsRestart: true })

const kinds = {
  'not-a-member': critical('not-ready'),
  'on-hold': critical('on-hold'),
  'no-majority': critical('quorum-lost'),
  'faulty-voter': critical('no-primary'),
  electing: critical('no-primary'),
  upgrading: critical('upgrade-failed'),
  'second-shop': critical('two-shops'),
  'no-payment-method': allowingRestart(critical('payments-failing')),
  'gateway-refused': allowingRestart(critical('payments-failing')),
  'gateway-down': allowingRestart(critical('payments-failing')),
  'checkout-failing': allowingRestart(critical('payments-failing')),
  'port-closed': critical('port-closed'),
  'wrong-clock': warning('clock-jump'),
  'storage-failed': critical('deleted-files'),
  slow: warning('slow-node'),
  dead: warning('dead-node'),
  silent: warning('dead-node'),
  'disk-full': critical('full-disk'),
  halted: critical('not-ready'),
  damaged: critical('damaged-data'),
  'no-route': warning('cut-link'),
  'orders-pending': critical('orders-pending'),
  stopped: warning('dead-node'),
  behind: warning('replication-behind'),
  'few-disks': warning('replication-behind'),
  overloaded: warning('shopper-errors'),
  'cut-link': warning('cut-link'),
  'unfinished-removal': allowingRestart(warning('unfinished-removal')),
  'few-voters': { severity: 'info', page: 'replication-behind' },
  'backup-damaged': warning('backup-damaged'),
  'backup-behind': warning('backup-failing'),
  'backup-unshared': warning('backup-failing'),
  'two-histories': allowingRestart(critical('two-histories')),
  'backup-abandoned': allowingRestart(warning('other-backups')),
  unavailable: critical('missing-images'),
  replicating: { severity: 'info', page: 'replication-behind' },
  removing: { severity: 'info', page: 'unfinished-removal' },
  certificate: warning('no-certificate'),
  alias: allowingRestart(warning('no-certificate')),
  delegation: allowingRestart(warning('delegation')),
  'disk-low': allowingRestart(warning('full-disk')),
  'payments-failing': allowingRestart(warning('payments-failing')),
  'stock-reserved': { ...allowingRestart(warning('stock-reserved')), isMerchantTask: true },
  'mail-failing': allowingRestart(warning('email-failing')),
  'webhook-failing': allowingRestart(warning('webhook-failing')),
  'clock-skew': allowingRestart(warning('clock-skew')),
  'alerts-failing': allowingRestart(warning('alerts-failing')),
  'heartbeat-failing': allowingRestart(warning('alerts-failing')),
  'reload-failed': warning('does-not-start'),
  'settings-differ': allowingRestart(warning('settings-differ')),
  'unknown-variable': allowingRestart(warning('unknown-variable')),
  'extension-failing': allowingRestart(warning('extension-failing')),
  'extension-records': allowingRestart(warning('extension-failing')),
  'failed-command': allowingRestart(critical('failed-command')),
  'item-failed': allowingRestart(warning('item-failed')),
  'data-diverged': allowingRestart(warning('damaged-data')),
  'backup-repaired': allowingRestart(warning('backup-damaged')),
} satisfies Record<string, Traits>

/** The stable code of a trouble. */
export type TroubleKind = keyof typeof kinds

/** The kinds, in the order in which the status lists them. */
export const troubleKinds: Readonly<Record<TroubleKind, Traits>> = kinds

/** Returns whether this release knows a kind. A node of a later release may report others. */
export function isTroubleKind(kind: string): kind is TroubleKind {
  return Object.hasOwn(kinds, kind)
}
