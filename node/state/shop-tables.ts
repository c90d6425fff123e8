import { AccountTable } from '../accounts/accounts-table.ts'
import { BelongingsTable } from '../accounts/belongings-table.ts'
import { ErasureTable } from '../accounts/erasures-table.ts'
import { HistoryTable } from '../catalog/history-table.ts'
import { ProductTable } from '../catalog/products-table.ts'
import { VersionTable } from '../catalog/versions-table.ts'
import { MemberTable } from '../cluster/members-table.ts'
import { TimelineTable } from '../cluster/timelines/timelines-table.ts'
import { EventTable } from '../feed/events-table.ts'
import { assert } from '../kit/faults.ts'
import { LogRows } from '../log/rows.ts'
import { OrderTable } from '../orders/orders-table.ts'
import { PreferenceTable } from '../preferences/preferences-table.ts'
import type { Connection } from '../sqlite/connection.ts'
import { ProgressTable } from '../webhooks/progress-table.ts'
import type { StateMark } from './messages.ts'

/** The tables of `shop.db`. Commands are decided against them. */
export class ShopTables extends LogRows {
  readonly members: MemberTable
  readonly timelines: TimelineTable
  readonly products: ProductTable
  readonly versions: VersionTable
  readonly history: HistoryTable
  readonly accounts: AccountTable
  readonly belongings: BelongingsTable
  readonly erasures: ErasureTable
  readonly orders: OrderTable
  readonly preferences: PreferenceTable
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
    this.belongings = new BelongingsTable(connection)
    this.erasures = new ErasureTable(connection)
    this.orders = new OrderTable(connection, this.meta, this.timelines)
    this.preferences = new PreferenceTable(connection)
    this.events = new EventTable(connection, this.meta)
    this.webhooks = new ProgressTable(this.meta)
  }

  /** The marks of the newest `state.check` entries, oldest first. */
  stateMarks(): readonly StateMark[] {
    return this.meta.get<readonly StateMark[]>('state_marks', [])
  }

  setStateMarks(marks: readonly StateMark[]): void {
    this.meta.set('state_marks', marks)
  }

  /** Follows the log from its first entry. The rows begin empty, as at every voter, without those that gossip brought. */
  startFromLog(): void {
    assert(this.versions.current().version === 0, 'a catalog version is not applied twice')
    this.transaction(() => {
      this.members.clear()
      this.preferences.clear()
      for (const key of ['applied', 'log_time_ms']) this.meta.delete(key)
      this.setFeed('log')
    })
  }
}
