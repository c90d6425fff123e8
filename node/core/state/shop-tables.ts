import { AccountTable } from '../../shop/accounts/accounts-table.ts'
import { AddressTable } from '../../shop/accounts/addresses-table.ts'
import { ErasureTable } from '../../shop/accounts/erasures-table.ts'
import { HistoryTable } from '../../shop/catalog/history-table.ts'
import { ProductTable } from '../../shop/catalog/products-table.ts'
import { VersionTable } from '../../shop/catalog/versions-table.ts'
import { MemberTable } from '../cluster/members-table.ts'
import { TimelineTable } from '../cluster/timelines/timelines-table.ts'
import { EventTable } from '../../shop/events/events-table.ts'
import { assert } from '../../util/errors.ts'
import { LogRows } from '../log/rows.ts'
import { OrderTable } from '../../shop/orders/orders-table.ts'
import { SettingsTable } from '../../shop/settings/settings-table.ts'
import type { Connection } from '../sqlite/connection.ts'
import { ProgressTable } from '../../shop/webhooks/progress-table.ts'
import type { StateDigest } from './messages.ts'

/** The tables of `shop.db` that commands are applied to. */
export class ShopTables extends LogRows {
  readonly members: MemberTable
  readonly timelines: TimelineTable
  readonly products: ProductTable
  readonly versions: VersionTable
  readonly history: HistoryTable
  readonly accounts: AccountTable
  readonly addresses: AddressTable
  readonly erasures: ErasureTable
  readonly orders: OrderTable
  readonly settings: SettingsTable
  readonly events: EventTable
  readonly webhooks: ProgressTable

  constructor(connection: Connection) {
    super(connection)
    this.members = new MemberTable(connection, this.meta)
    this.timelines = new TimelineTable(this.meta)
    this.products = new ProductTable(connection)
    this.versions = new VersionTable(connection, this.meta)
    this.history = new HistoryTable(connection)
    this.accounts = new AccountTable(connection, this.meta)
    this.addresses = new AddressTable(connection)
    this.erasures = new ErasureTable(connection)
    this.orders = new OrderTable(connection, this.meta, this.timelines)
    this.settings = new SettingsTable(connection)
    this.events = new EventTable(connection, this.meta)
    this.webhooks = new ProgressTable(this.meta)
  }

  /** Returns the state digests taken at the latest `state.check` entries, oldest first. */
  stateDigests(): readonly StateDigest[] {
    return this.meta.get<readonly StateDigest[]>('state_marks', [])
  }

  setStateDigests(marks: readonly StateDigest[]): void {
    this.meta.set('state_marks', marks)
  }

  /** Prepares to apply the log from its first entry, by clearing the rows that were received through gossip. */
  startFromLog(): void {
    assert(this.versions.current().version === 0, 'a catalog version is not applied twice')
    this.transaction(() => {
      this.members.clear()
      this.settings.clear()
      for (const key of ['applied', 'log_time_ms']) this.meta.delete(key)
      this.setFeed('log')
    })
  }
}
