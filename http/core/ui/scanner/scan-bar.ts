/** The field and the status line of a page that takes scans. See README.md. */

import { html } from 'hono/html'
import { t } from '#http/core/ui/i18n/admin.ts'
import type { Html } from '#http/core/ui/layouts/layout.ts'

type ScanBar = {
  /** The name of the field, if it is in a form that works without scripts. */
  readonly name?: string
  readonly message: string
  readonly isRefused?: boolean
  /** The texts of `reportScan`, by their lowercase names. `unused` refuses a scan that no script handles. */
  readonly messages: Readonly<Record<string, string>>
}

/** Renders the content of an element with the class `scan-bar`. */
export function scanBar({ name, message, isRefused = false, messages }: ScanBar): Html {
  const texts = Object.entries(messages).map(([key, text]) => html` data-${key}="${text}"`)
  return html`<input
      id="scan"
      ${name && html`name="${name}"`}
      aria-label="${t('Scan or type a code')}"
      placeholder="${t('Scan or type a code')}"
      autocomplete="off"
      autocapitalize="off"
      autofocus
    />
    <p id="scan-status" class="notice ${isRefused && 'refused'}" role="alert" ${texts}>${message}</p>`
}

/**
 * Renders the bar for a page that is not about scanning, but on which a scan must not end up in a field or press a
 * button. It is out of sight until a scan arrives, or there is the `refusal` of the scan that has led to the page.
 */
export function quietScanBar(unused: string, refusal?: string): Html {
  return html`<div class="scan-bar quiet">
    <input
      id="scan"
      tabindex="-1"
      placeholder=" "
      aria-label="${t('Scan or type a code')}"
      autocomplete="off"
    />
    <p id="scan-status" class="${refusal && 'notice refused'}" aria-live="assertive" data-unused="${unused}">
      ${refusal}
    </p>
  </div>`
}
