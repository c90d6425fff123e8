import type { Meta } from '../../core/sqlite/meta.ts'
import type { WebhookProgress } from './webhook.ts'

/** Stores the progress of all webhooks on voters, as one small value in the `meta` table. */
export class ProgressTable {
  readonly #meta: Meta

  constructor(meta: Meta) {
    this.#meta = meta
  }

  all(): readonly WebhookProgress[] {
    return this.#meta.get<readonly WebhookProgress[]>('webhooks', [])
  }

  put(progress: readonly WebhookProgress[]): void {
    this.#meta.set('webhooks', progress)
  }
}
