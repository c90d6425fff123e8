/**
 * The `souk` command with a bug: a node acknowledges the entries of its Raft log without syncing them. A
 * chaos run starts this program in place of the product if `SOUK_ENTRY` names it.
 */

import { LogStore } from '../../../node/core/log/store.ts'

LogStore.prototype.flushed = () => Promise.resolve()

await import('../../../cli/main.ts')
