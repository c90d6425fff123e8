/**
 * Packing with a barcode scanner. A slip's barcode opens its order from any admin page. On the packing page, each item
 * is checked here, without a request. Only a scan after the order's own slip can ship it.
 */

/** Whether the next page is loading. This page could then only lose a scan. */
let isPackingLeft = false

/** @param {string} number */
function openPacking(number) {
  location.assign(`/admin/orders/pack?order=${encodeURIComponent(number)}`)
}

/** @param {HTMLFormElement} form */
function listPackedLines(form) {
  return Array.from(form.querySelectorAll('[data-codes]'), ({ dataset, parentElement }) => ({
    variant: dataset.variant,
    title: dataset.title,
    codes: /** @type {string[]} */ (JSON.parse(dataset.codes ?? '')),
    input: /** @type {HTMLInputElement} */ (parentElement?.parentElement?.querySelector('input')),
  }))
}

/**
 * Returns the handler for the page of an order to pack.
 * @param {HTMLFormElement} form
 * @param {string | undefined} orderNumber
 */
function createPacker(form, orderNumber) {
  const partialBox = /** @type {HTMLInputElement} */ (form.querySelector('.partial input'))
  const tracking = form.querySelector('input[name=tracking]')
  const lines = listPackedLines(form)
  /** @param {(typeof lines)[number]} line */
  const lacksUnits = ({ input }) => Number(input.value) < Number(input.max)
  /** @param {string} code */
  const listMatches = (code) =>
    lines.filter(
      ({ codes: [sku, barcode] }) =>
        (sku && sku.toUpperCase() === dropSymbology(code).toUpperCase()) ||
        (barcode && normalizeBarcode(barcode) === normalizeBarcode(code)),
    )
  const readPacked = () => lines.map(({ input }) => input.value).join()
  /** The quantities at the scan of the order's slip. While they stay the same, the next scan is the label. */
  let closedWith = ''
  const awaitsLabel = () => closedWith === readPacked()

  /** Marks the lines that are complete. If any is not, shipping needs the checkbox for a partial shipment. */
  const showProgress = () => {
    for (const line of lines) line.input.closest('tr')?.classList.toggle('packed', !lacksUnits(line))
    partialBox.required = lines.some(lacksUnits)
  }

  /** Ships the order, with the number of `label` after those that were typed. */
  const ship = (label = '') => {
    if (!form.reportValidity()) return reportScan('invalid')
    if (tracking !== null && !tracking.value.includes(label))
      tracking.value = [tracking.value.replace(/[,\s]+$/, ''), label].filter(Boolean).join(', ')
    form.requestSubmit(form.querySelector('button'))
  }

  /** @param {string} number */
  const scanSlip = (number) => {
    const isUntouched = lines.every(({ input }) => Number(input.value) === 0)
    if (number.toUpperCase() !== orderNumber)
      return isUntouched ? openPacking(number) : reportScan('other', number)
    if (isUntouched || partialBox.validity.valueMissing) return reportScan('missing')
    if (tracking === null || awaitsLabel()) return ship()
    closedWith = readPacked()
    reportScan('label', '', true)
    tracking.focus()
  }

  /** @param {{ code: string }} scan */
  const use = ({ code }) => {
    const matches = listMatches(code)
    const line = matches.find(lacksUnits)
    if (matches.length === 0) {
      if (slipPattern.test(dropSymbology(code))) scanSlip(dropSymbology(code))
      // Every tracking number has a digit. A carrier's name that was typed very fast has none.
      else if (awaitsLabel() && /\d/.test(code)) ship(code)
      else reportScan('wrong', code)
    } else if (line === undefined) reportScan('surplus', matches[0]?.title)
    // The code can't tell which of two variants is in the packer's hand, even if one of them is complete.
    else if (matches.some(({ variant }) => variant !== line.variant)) reportScan('shared', code)
    else {
      line.input.stepUp()
      line.input.scrollIntoView({ block: 'nearest' })
      showProgress()
      if (lines.some(lacksUnits)) reportScan('accepted', line.title, true)
      else reportScan('complete', '', true)
    }
  }

  form.addEventListener('input', showProgress)
  addEventListener('pageshow', showProgress)
  showProgress()
  return {
    use,
    isKnown: (/** @type {string} */ code) => listMatches(code).length > 0,
    enter(/** @type {HTMLInputElement} */ field) {
      if (field === tracking && field.value.trim() !== '' && awaitsLabel()) ship()
    },
  }
}

const packingPage = document.querySelector('.packing')
if (packingPage === null) handleSlips(openPacking)
else {
  const form = packingPage.querySelector('form.shipped')
  const packer = form && createPacker(form, packingPage.dataset.order)
  handleScans({
    ...packer,
    use(scan) {
      const code = dropSymbology(scan.code)
      if (isPackingLeft) reportScan('waiting', code)
      else if (packer) packer.use(scan)
      // People type an order's number without its prefix.
      else if (/^(?:S\D?\d+|#?\d{1,7})$/i.test(code)) openPacking(code)
      else reportScan('unused', code)
    },
  })
  addEventListener('submit', ({ defaultPrevented }) => (isPackingLeft = !defaultPrevented))
  addEventListener('pageshow', () => (isPackingLeft = false))
}
