import { defineModule } from '#node/core/module.ts'
import { catalogModule } from '#node/shop/catalog/module.ts'
import { CartTable } from './carts-table.ts'
import { CartService } from './carts.ts'
import {
  cartChangeRpc,
  cartCopyRpc,
  cartPullRpc,
  cartPushRpc,
  cartRelayRpc,
  cartUpdateRpc,
  cartViewRpc,
  cartsCopiedRpc,
  cartsHeartbeat,
  guestMergeRpc,
  guestsMergedRpc,
} from './messages.ts'
import { SalesTable } from './sales-table.ts'
import { CartSubscriptions } from './subscriptions.ts'

/** Shopping carts: one CRDT per shopper, served by the home server and replicated to its server set. */
export const cartsModule = defineModule({
  name: 'carts',
  needs: [catalogModule],
  fields: [cartsHeartbeat],
  local: { tables: ['carts', 'cart_sales'], meta: ['cart_cursors', 'sales_watermark'] },
  migrations: {
    local: [
      `-- A change is appended to the edits column, to avoid rewriting the whole document. The small columns
      -- come first, because SQLite reads a row from its beginning.
      CREATE TABLE carts (
        user TEXT PRIMARY KEY,
        hash TEXT NOT NULL,
        merged_hash TEXT,
        sequence INTEGER NOT NULL,
        is_unfinished INTEGER NOT NULL,
        edits BLOB NOT NULL,
        state BLOB NOT NULL
      );
      CREATE INDEX carts_by_sequence ON carts (sequence);
      CREATE INDEX carts_unmerged ON carts (user) WHERE is_unfinished = 1 AND merged_hash IS NOT hash;
      INSERT INTO counts VALUES ('carts', 0);
      CREATE TRIGGER carts_inserted AFTER INSERT ON carts BEGIN
        UPDATE counts SET count = count + 1 WHERE name = 'carts';
      END;
      CREATE TRIGGER carts_deleted AFTER DELETE ON carts BEGIN
        UPDATE counts SET count = count - 1 WHERE name = 'carts';
      END;
      CREATE TABLE cart_sales (
        user TEXT NOT NULL, tag TEXT NOT NULL, "order" TEXT NOT NULL, PRIMARY KEY (user, tag)
      ) WITHOUT ROWID;`,
    ],
  },
  localRows: (database) => ({
    carts: new CartTable(database),
    sales: new SalesTable(database),
  }),
  rpcs: [
    cartViewRpc,
    cartChangeRpc,
    cartUpdateRpc,
    cartPushRpc,
    cartCopyRpc,
    cartsCopiedRpc,
    cartPullRpc,
    cartRelayRpc,
    guestMergeRpc,
    guestsMergedRpc,
  ],
  eraseLocalUser: ({ carts, sales }, user) => {
    carts.delete(user)
    sales.delete(user)
  },
  forgetMembers: ({ carts }) => carts.setCursors(null),
  counters: {
    cart_changes_total: 'Cart changes that this node acknowledged as home server.',
    cart_changes_under_replicated_total: 'Cart changes acknowledged with fewer replicas than --cart-acks.',
    cart_syncs_total: 'Anti-entropy batches sent to the primary.',
    cart_merges_total: 'Times that a cart merged changes from another server.',
    cart_updates_refused_total: 'Cart updates from peers that were rejected.',
    guests_deleted_total: 'Expired guests whose cart and home assignment this node deleted.',
    takeovers_incomplete_total: 'Takeovers that were served without a read quorum.',
  },
  create: (core) => {
    const carts = new CartService(core)
    core.metrics.collect(({ gauge }) => {
      const { held, undelivered, underReplicated, ...ages } = carts.counts()
      gauge('carts_held', 'Carts that this node stores.', held)
      gauge('carts_undelivered', 'Carts that a member of their server set lacks.', undelivered)
      gauge('carts_under_replicated', 'Carts with fewer replicas than --cart-acks.', underReplicated)
      gauge(
        'carts_undelivered_oldest_seconds',
        'How long the oldest undelivered cart has waited.',
        ages.oldestUndeliveredMs / 1_000,
      )
      gauge(
        'carts_under_replicated_oldest_seconds',
        'How long the oldest under-replicated cart has waited.',
        ages.oldestUnderReplicatedMs / 1_000,
      )
    })
    return { carts, cartSubscriptions: new CartSubscriptions(core, carts) }
  },
})
