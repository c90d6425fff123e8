/**
 * Collects the scans of a count, a delivery or a move. Each scan is first saved in the browser, and then looked up, so
 * neither a reload nor a failed node loses it. A variant's first lookup also notes its units on hand, and the count
 * applies only while those are still the same.
 */

/**
 * @typedef {{ variant: string, title: string, sku: string | null, units: number, onHand: number | null }} ScannedItem
 *
 * @typedef {object} ScanDraft
 * @property {string} begunAt
 * @property {ScannedItem[]} items The most recently scanned is the last.
 * @property {{ id: number, code: string, other: string | undefined, isNote?: boolean }[]} pending The scans that are not
 * looked up yet. One with `isNote` went into the empty field for the delivery note's number.
 * @property {Record<string, string>} fields
 */

const scanDraftPrefix = 'souk-scans.'
const lookupTimeoutMs = 5_000
const lookupPauseMs = 1_000

/**
 * @param {string} key
 * @returns {ScanDraft}
 */
function readScanDraft(key) {
  const empty = { begunAt: new Date().toISOString(), items: [], pending: [], fields: {} }
  return JSON.parse(localStorage.getItem(key) ?? 'null') ?? empty
}

/**
 * Returns whether a text has the form of a barcode on goods, by which a slow scanner's scan is recognized.
 * @param {string} code
 */
const isArticleCode = (code) => code.length >= 8 && hasCheckDigit(normalizeBarcode(code))

/**
 * Returns a function that shows the items of a draft, with the newest first. It keeps the rows that have not changed.
 * @param {HTMLElement} section
 */
function createScanList(section) {
  const list = /** @type {HTMLElement} */ (section.querySelector('.scanned'))
  const template = /** @type {HTMLTemplateElement} */ (section.querySelector('template'))
  /** @type {Map<string, HTMLElement>} */
  const rows = new Map()
  /** @param {ScannedItem} item */
  const addRow = ({ variant, title, sku }) => {
    const row = /** @type {HTMLElement} */ (template.content.cloneNode(true).firstElementChild)
    row.dataset.variant = variant
    row.querySelector('.title')?.append(title)
    row.querySelector('small')?.append(sku ?? '')
    for (const control of row.querySelectorAll('[aria-label]'))
      control.setAttribute('aria-label', `${control.getAttribute('aria-label')}: ${title}`)
    rows.set(variant, row)
    return row
  }
  return (/** @type {ScanDraft} */ { items, pending }) => {
    const variants = new Set(items.map(({ variant }) => variant))
    for (const [variant, row] of rows) if (!variants.has(variant) && rows.delete(variant)) row.remove()
    let next = list.firstElementChild
    for (const item of [...items].reverse()) {
      const row = rows.get(item.variant) ?? addRow(item)
      const input = /** @type {HTMLInputElement} */ (row.querySelector('input'))
      // Leave the field alone unless its units have changed, because somebody may be typing in it.
      if (
        row.dataset.units !== String(item.units) &&
        (input.value || (row.dataset.units && '0')) !== String(item.units)
      )
        input.value = String(item.units)
      row.dataset.units = String(item.units)
      if (row === next) next = next.nextElementSibling
      else list.insertBefore(row, next)
    }
    section.querySelector('.discard')?.toggleAttribute('hidden', items.length + pending.length === 0)
  }
}

/**
 * @param {string} href
 * @param {ScanDraft['pending'][number]} scan
 */
async function lookUpScan(href, { code, other }) {
  const url = new URL(href, location.href)
  url.searchParams.set('code', code.slice(0, 500))
  if (other !== undefined) url.searchParams.set('other', other.slice(0, 500))
  const response = await fetch(url, { redirect: 'manual', signal: AbortSignal.timeout(lookupTimeoutMs) })
  if (response.type === 'opaqueredirect') dispatchEvent(new Event('session-ended'))
  if (!response.ok) throw new Error('no answer')
  return /** @type {ScannedItem & { refusal?: string, isOther?: boolean }} */ (await response.json())
}

/**
 * Takes the page's scans into a draft, and returns a function that looks up those that still wait for it.
 * @param {string} key
 * @param {string} href
 * @param {(change: (draft: ScanDraft) => unknown) => void} update
 */
function queueScans(key, href, update) {
  let isLookingUp = false
  /** @type {string | null} The last scan that was refused, until staff scan again. No later success may hide it. */
  let refusedCode = null

  /**
   * @param {ScanDraft} draft
   * @param {ScanDraft['pending'][number]} scan
   * @param {Awaited<ReturnType<typeof lookUpScan>>} found
   */
  const settle = (draft, scan, { refusal, isOther, variant, title, sku, onHand }) => {
    if (draft.pending[0]?.id !== scan.id) return
    draft.pending.shift()
    if (isOther && draft.pending.length === 0) switchScanLayout()
    const note = document.querySelector('input[name=reference]')
    if (refusal === 'unknown' && scan.isNote && note?.value === '') {
      draft.fields['reference'] = note.value = scan.code
      return reportScan('note', scan.code, true)
    }
    if (refusal !== undefined) {
      refusedCode = [refusedCode, title ?? scan.code].filter(Boolean).join(', ')
      return reportScan(refusal, refusedCode)
    }
    const item = draft.items.find((one) => one.variant === variant) ?? {
      variant,
      title,
      sku,
      units: 0,
      onHand,
    }
    item.units += 1
    draft.items = [...draft.items.filter((one) => one !== item), item]
    if (refusedCode === null) reportScan('accepted', `${item.units} × ${title}`, true)
  }

  const lookUpPending = async () => {
    if (isLookingUp) return
    isLookingUp = true
    let isReported = false
    for (let scan; (scan = readScanDraft(key).pending[0]);) {
      const oldest = scan
      try {
        const found = await lookUpScan(href, oldest)
        update((draft) => settle(draft, oldest, found))
      } catch {
        if (!isReported) reportScan('delayed', oldest.code)
        isReported = true
        await new Promise((resolve) => setTimeout(resolve, lookupPauseMs))
      }
    }
    isLookingUp = false
  }

  handleScans({
    isKnown: (code) =>
      isArticleCode(code) ||
      readScanDraft(key).items.some(({ sku }) => sku?.toUpperCase() === code.toUpperCase()),
    use({ code, other, field }) {
      refusedCode = null
      const isNote = field?.name === 'reference' && field.value === ''
      try {
        update(({ pending }) => pending.push({ id: Math.random(), code, other, isNote }))
      } catch {
        return reportScan('failed', code)
      }
      void lookUpPending()
    },
  })

  return lookUpPending
}

/**
 * Puts the scans into the form. Without any, a file that was chosen is sent instead.
 * @param {SubmitEvent} event
 * @param {FormWith<'rows' | 'draft'>} form
 * @param {string} key
 */
function submitScans(event, form, key) {
  const draft = readScanDraft(key)
  if (event.submitter?.hasAttribute('formaction')) {
    // Forget the file's reference, or the next delivery would begin with it.
    if (draft.items.length + draft.pending.length === 0) localStorage.removeItem(key)
    return
  }
  const hasFile = Boolean(form.querySelector('input[type=file]')?.value)
  if (draft.pending.length > 0 || draft.items.length === 0) {
    event.preventDefault()
    if (draft.pending.length === 0 && hasFile)
      setTimeout(() => form.querySelector('button[formaction]')?.click())
    else reportScan(draft.pending.length > 0 ? 'pending' : 'empty')
  }
  form.elements.rows.value = JSON.stringify(
    draft.items.map(({ variant, units, onHand }) => [variant, units, onHand]),
  )
  form.elements.draft.value = draft.begunAt
}

/**
 * @param {WithData<'scope' | 'lookup' | 'discard'>} section
 * @param {FormWith<'rows' | 'draft'>} form
 */
function collectScans(section, form) {
  const key = scanDraftPrefix + section.dataset.scope
  const show = createScanList(section)
  const keptFields = [...form.querySelectorAll('.field :is(input, select)')].map(
    (one) => /** @type {HTMLInputElement} */ (one),
  )
  /**
   * Changes the saved draft, which another tab may have changed too.
   * @param {(draft: ScanDraft) => unknown} change
   */
  const update = (change) => {
    const draft = readScanDraft(key)
    change(draft)
    localStorage.setItem(key, JSON.stringify(draft))
    show(draft)
  }

  const lookUpPending = queueScans(key, section.dataset.lookup, update)

  form.addEventListener('input', ({ target }) => {
    const input = /** @type {HTMLInputElement} */ (target)
    const variant = input.closest('li')?.dataset.variant
    if (keptFields.includes(input)) {
      update(({ fields }) => (fields[input.name] = input.value))
      dispatchEvent(new CustomEvent('form-saved', { detail: form }))
    } else if (variant !== undefined && (input.validity.valid || input.value === ''))
      update(({ items }) => {
        for (const item of items) if (item.variant === variant) item.units = Number(input.value)
      })
  })
  form.addEventListener('click', ({ target }) => {
    const variant = target.matches('li button') ? target.closest('li')?.dataset.variant : undefined
    if (variant !== undefined)
      update((draft) => (draft.items = draft.items.filter((one) => one.variant !== variant)))
    else if (target.matches('.discard') && confirm(section.dataset.discard)) {
      localStorage.removeItem(key)
      show(readScanDraft(key))
    } else return
    scanInput?.focus()
  })
  form.addEventListener('submit', (event) => submitScans(event, form, key))

  const restore = () => {
    const draft = readScanDraft(key)
    for (const input of keptFields) input.value = draft.fields[input.name] ?? input.value
    dispatchEvent(new CustomEvent('form-saved', { detail: form }))
    show(draft)
    void lookUpPending()
  }
  addEventListener('storage', (event) => event.key === key && show(readScanDraft(key)))
  addEventListener('pageshow', restore)
  section.querySelector('.without-script')?.remove()
  section.querySelector('.with-script')?.removeAttribute('hidden')
  scanInput?.focus()
  restore()
}

const scanSection = document.querySelector('.scans')
if (scanSection !== null)
  collectScans(
    /** @type {WithData<'scope' | 'lookup' | 'discard'>} */ (scanSection),
    /** @type {FormWith<'rows' | 'draft'>} */ (scanSection.closest('form')),
  )

/**
 * Takes the scans that were just saved out of their draft, and returns whether any are left. Those have come since the
 * preview, from another tab or after Back. What is left begins anew, so a reload takes nothing out twice.
 * @param {string} key
 * @param {[variant: string, units: number, isApplied: boolean][]} saved
 */
function forgetScans(key, saved) {
  const { items, pending, fields } = readScanDraft(key)
  const rows = new Map(saved.map((row) => [row[0], row]))
  const rest = items.flatMap((item) => {
    const [, units, isApplied] = rows.get(item.variant) ?? []
    if (units === undefined) return item
    if (units === item.units) return []
    // A count replaces the stock, so it keeps all units of the variant, and now expects the saved ones.
    if (key.startsWith(`${scanDraftPrefix}count`)) return isApplied ? { ...item, onHand: units } : item
    return item.units > units ? { ...item, units: item.units - units } : []
  })
  localStorage.removeItem(key)
  if (rest.length + pending.length === 0) return false
  const draft = { ...readScanDraft(key), items: rest, pending, fields: { ...fields, reference: '' } }
  localStorage.setItem(key, JSON.stringify(draft))
  return true
}

const appliedScans = document.querySelector('[data-applied-scans]')
if (appliedScans !== null) {
  const { appliedScans: name = '', rows = '[]' } = appliedScans.dataset
  for (const key of Object.keys(localStorage))
    if (key.startsWith(scanDraftPrefix) && readScanDraft(key).begunAt === name)
      appliedScans.toggleAttribute('hidden', !forgetScans(key, JSON.parse(rows)))
}

// On the stock list, a scan opens the variant's page.
const scanTarget = document.querySelector('[data-scan-href]')?.dataset.scanHref
if (scanTarget !== undefined)
  handleScans({
    isKnown: isArticleCode,
    use: ({ code }) => location.assign(scanTarget + encodeURIComponent(code)),
  })
