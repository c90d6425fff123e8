/**
 * Packing with a barcode scanner, which is a keyboard that ends each code with Enter. A slip's barcode opens
 * its order from any admin page. On the packing page, each item is checked here, without a request.
 */

const scanInput = /** @type {HTMLInputElement | null} */ (document.querySelector('#scan'))
const scanStatus = /** @type {HTMLElement} */ (document.querySelector('#scan-status'))
const shipForm = /** @type {HTMLFormElement | null} */ (document.querySelector('.packing form.shipped'))
const partialBox = /** @type {HTMLInputElement} */ (shipForm?.querySelector('.partial input'))
const slipPattern = /^S-\d{6,}$/i

/**
 * Returns the form in which codes are compared. A UPC equals its EAN-13 and its GTIN-14, which only have more
 * leading zeros.
 * @param {string} code
 */
function normalizeCode(code) {
  const digits = code.replace(/[\s-]/g, '')
  return /^\d{8,14}$/.test(digits) ? digits.padStart(14, '0') : code.trim().toUpperCase()
}

const packedLines = Array.from(
  shipForm?.querySelectorAll('[data-codes]') ?? [],
  ({ dataset, parentElement }) => ({
    variant: dataset.variant,
    title: dataset.title,
    codes: /** @type {string[]} */ (JSON.parse(dataset.codes ?? '')).map(normalizeCode),
    input: /** @type {HTMLInputElement} */ (parentElement?.parentElement?.querySelector('input')),
  }),
)
/** @param {(typeof packedLines)[number]} line */
const lacksUnits = ({ input }) => Number(input.value) < Number(input.max)

/**
 * Shows the translated message in the `data-NAME` attribute of the status line, after its `subject`.
 * Without `isAccepted`, it also sounds a buzzer.
 * @param {string} name
 */
function report(name, subject = '', isAccepted = false) {
  scanStatus.textContent = `${subject} ${scanStatus.dataset[name]}`
  scanStatus.className = isAccepted ? 'notice done' : 'notice refused'
  if (!isAccepted) buzz()
}

function buzz() {
  navigator.vibrate?.(400)
  const audio = new AudioContext()
  const tone = new OscillatorNode(audio, { type: 'square', frequency: 180 })
  tone.connect(audio.destination)
  tone.addEventListener('ended', () => void audio.close())
  tone.start()
  tone.stop(0.4)
}

/** Marks the lines that are complete. If any is not, shipping needs the checkbox for a partial shipment. */
function showProgress() {
  for (const line of packedLines) line.input.closest('tr')?.classList.toggle('packed', !lacksUnits(line))
  partialBox.required = packedLines.some(lacksUnits)
}

/**
 * Handles a slip's barcode on the page of an order to pack. The order's own slip ends the packing: it leads to
 * the tracking number, and from there it ships the order without a number.
 * @param {string} number
 * @param {HTMLElement | null} tracking The field that asks for the tracking number next.
 */
function scanSlip(number, tracking) {
  if (number.toUpperCase() !== scanInput?.dataset.order) report('otherOrder', number)
  else if (partialBox.validity.valueMissing) report('missing')
  else if (tracking === null) shipForm?.requestSubmit(shipForm.querySelector('button'))
  else {
    report('label', '', true)
    tracking.focus()
  }
}

/**
 * Handles a code on the page of an order to pack. Returns false if the code is left to its form: as the number
 * of another order to open, or as a tracking number.
 * @param {string} code
 * @param {boolean} isInTracking
 */
function scanCode(code, isInTracking) {
  const matches = packedLines.filter(({ codes }) => codes.includes(normalizeCode(code)))
  const open = matches.filter(lacksUnits)
  const [line] = open
  if (matches.length === 0 && slipPattern.test(code)) {
    const isUntouched = packedLines.every(({ input }) => Number(input.value) === 0)
    if (isUntouched && !isInTracking) return false
    scanSlip(code, isInTracking ? null : document.querySelector('[name=tracking]'))
  } else if (matches.length === 0) {
    if (isInTracking) return false
    report('wrong', code)
  } else if (line === undefined) report('surplus', matches[0]?.title)
  // The code can't tell which of two variants is in the packer's hand, even if one of them is complete.
  else if (matches.some(({ variant }) => variant !== line.variant)) report('shared', code)
  else {
    line.input.stepUp()
    line.input.scrollIntoView({ block: 'nearest' })
    showProgress()
    if (packedLines.some(lacksUnits)) report('accepted', line.title, true)
    else report('complete', '', true)
  }
  return true
}

/** The characters that the keys since the last Enter have typed, and those of the same keys in the US layout. */
let typedKeys = ''
let usKeys = ''

/** @param {KeyboardEvent} event */
function toUsKey({ code, key, shiftKey }) {
  const symbols = { Minus: shiftKey ? '_' : '-', Equal: '+', Period: '.', Slash: '/' }
  const letter = /^(?:Key|Digit)(.)/.exec(code)?.[1]
  return letter ?? symbols[/** @type {keyof typeof symbols} */ (code)] ?? key
}

/**
 * Returns the code that was scanned. A scanner sends the keys of the US layout by default, so a German
 * computer types `Sß000123` for `S-000123`. Each slip shows whether the layouts differ. Only if they do are
 * the next codes read from their keys, because a guess could mistake `TEE-Y` for `TEE-Z`.
 * @param {string} text
 */
function readScan(text) {
  if (!text || !typedKeys.endsWith(text)) return text
  const keys = usKeys.slice(-text.length)
  if (slipPattern.test(keys)) localStorage['souk-scanner'] = keys === text.toUpperCase() ? '' : 'us'
  return localStorage['souk-scanner'] ? keys : text
}

addEventListener('keydown', (event) => {
  const input = /** @type {HTMLInputElement} */ (event.target)
  const isInField = input.matches?.('input, textarea, select, [contenteditable]')
  if (event.key.length === 1 && !event.ctrlKey && !event.metaKey) {
    typedKeys = (typedKeys + event.key).slice(-255)
    usKeys = (usKeys + toUsKey(event)).slice(-255)
    // Take the focus from a button or a checkbox, which the scanner's Enter would press.
    if (event.key !== ' ' && (!isInField || input.type === 'checkbox')) scanInput?.focus()
  }
  if (event.key !== 'Enter') return
  const code = readScan(isInField ? input.value : typedKeys.slice(typedKeys.search(/S[^S]*$/i))).trim()
  typedKeys = usKeys = ''
  const isInTracking = scanInput !== null && input.name === 'tracking'
  if (input === scanInput || isInTracking) {
    // Empty the field first, or a slip that ships the order would become its tracking number.
    input.value = ''
    // Ignore an empty code, because some scanners send Enter twice.
    if (code === '' || (shipForm !== null && scanCode(code, isInTracking))) event.preventDefault()
    else input.value = code
  } else if ((!isInField || input.type === 'search') && slipPattern.test(code)) {
    event.preventDefault()
    location.assign(`/admin/orders/pack?order=${code}`)
  }
})

if (shipForm !== null) {
  shipForm.addEventListener('input', showProgress)
  addEventListener('pageshow', showProgress)
}
if (scanStatus?.matches('.refused')) buzz()
