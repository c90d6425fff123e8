/** The consent banner. The choice stays in the browser, so pages are the same for all visitors. */
const consentKey = 'souk.consent'
const consentLifetimeMs = 180 * 24 * 60 * 60 * 1000
const hasGpc = navigator.globalPrivacyControl === true

/**
 * Returns true or false, or undefined if the visitor has not been asked for all of the purpose's origins.
 * @param {Snippets.Choice | null} choice
 * @param {Snippets.Purpose} purpose
 */
function findAnswer(choice, { name, origins }) {
  // Global Privacy Control declines, unless the visitor has accepted while it was on.
  const isCurrent = choice && choice.expiresAtMs > Date.now() && (choice.hasGpc || !hasGpc)
  const answer = isCurrent ? choice.answers?.[name] : undefined
  if (origins.every((origin) => answer?.origins?.includes(origin)) && answer) return answer.isGranted
  return hasGpc ? false : undefined
}

/**
 * Asks for `purposes` unless the visitor has chosen. Calls `onConsent` with the granted ones, now and
 * whenever they grow.
 * @param {Snippets.Purpose[]} purposes
 * @param {(granted: string[]) => void} onConsent
 */
export function askForConsent(purposes, onConsent) {
  if (purposes.length === 0) return onConsent([])
  const banner = /** @type {HTMLElement} */ (document.querySelector('.consent-banner'))
  const boxes = [...banner.querySelectorAll('input')]
  /** @type {string[]} */
  let granted = []
  /** @type {HTMLElement | null} */
  let opener = null

  const apply = (choice = /** @type {Snippets.Choice | null} */ (readStored(consentKey))) => {
    const before = granted
    granted = purposes.filter((purpose) => findAnswer(choice, purpose) === true).map(({ name }) => name)
    banner.hidden = purposes.every((purpose) => findAnswer(choice, purpose) !== undefined)
    for (const box of boxes) box.checked = granted.includes(box.name)
    // Only a new page ends a script. That page deletes what the script has stored until then.
    if (before.some((name) => !granted.includes(name))) return location.reload()
    const declined = purposes.filter((purpose) => findAnswer(choice, purpose) === false)
    if (declined.some(({ name }) => listUsedPurposes().includes(name))) deleteStoredData()
    if (granted.length > 0) recordUse(granted)
    onConsent(granted)
  }

  const open = () => {
    opener = /** @type {HTMLElement | null} */ (document.activeElement)
    banner.hidden = false
    banner.querySelector('details')?.setAttribute('open', '')
    banner.focus()
  }

  banner.addEventListener('click', ({ target }) => {
    const { value } = target.closest('button') ?? {}
    if (value === undefined) return
    /** @param {string} name */
    const isGranted = (name) =>
      value === 'save' ? boxes.some((box) => box.name === name && box.checked) : value === 'accept'
    const answers = purposes.map(({ name, origins }) => [name, { origins, isGranted: isGranted(name) }])
    const choice = {
      expiresAtMs: Date.now() + consentLifetimeMs,
      hasGpc,
      answers: Object.fromEntries(answers),
    }
    store(consentKey, choice)
    apply(choice)
    opener?.focus()
  })

  document.addEventListener('click', (event) => {
    if (!event.target.closest?.('a[href="/#consent"]')) return
    event.preventDefault()
    open()
  })
  // The visitor may choose in another tab, or before going back to this page.
  addEventListener('storage', ({ key }) => (key ?? consentKey) === consentKey && apply())
  addEventListener('pageshow', ({ persisted }) => persisted && apply())

  apply()
  if (location.hash === '#consent') {
    history.replaceState(history.state, '', location.pathname + location.search)
    open()
  }
}
