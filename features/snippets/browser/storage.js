/**
 * Tracks the data that snippets store in the browser, and deletes it when the visitor withdraws consent. A
 * browser doesn't record which script stored an item, so everything that is not Souk's own is deleted.
 */
const ownName = /^(__Host-)?souk[._]/
const usedPurposesKey = 'souk.used-purposes'
const cookiePathsKey = 'souk.cookie-paths'
const cookiePathsMax = 200
const areas = /** @type {const} */ (['localStorage', 'sessionStorage'])

/**
 * Returns a stored value, or null. A browser may refuse all storage.
 * @param {string} key
 * @param {(typeof areas)[number]} area
 * @returns {unknown}
 */
export function readStored(key, area = 'localStorage') {
  try {
    return JSON.parse(window[area].getItem(key) ?? 'null')
  } catch {
    return null
  }
}

/**
 * @param {string} key
 * @param {unknown} value
 * @param {(typeof areas)[number]} area
 */
export function store(key, value, area = 'localStorage') {
  try {
    window[area].setItem(key, JSON.stringify(value))
  } catch {
    // Storage is unavailable or full. Ignore that, so that the choice still applies to the current page.
  }
}

/**
 * @param {string} key
 * @param {(typeof areas)[number]} [area]
 */
const readList = (key, area) => /** @type {string[] | null} */ (readStored(key, area)) ?? []

/** Returns the purposes whose snippets may have stored data, in this tab or for all tabs. */
export const listUsedPurposes = () => areas.flatMap((area) => readList(usedPurposesKey, area))

/**
 * Records the name and path of a cookie whose path is not `/`, so that it can be deleted later. The page on
 * which the visitor withdraws consent may be unable to see that cookie.
 * @param {string} cookie
 */
function recordCookie(cookie) {
  const directory = location.pathname.replace(/\/[^/]*$/, '') || '/'
  const [, path = directory] = /;\s*path\s*=\s*(\/[^;]*)/i.exec(cookie) ?? []
  const entry = `${cookie.split(/[=;]/, 1)[0]?.trim()}=; path=${path.trim()}`
  const known = readList(cookiePathsKey)
  if (path !== '/' && !known.includes(entry)) store(cookiePathsKey, [...known, entry].slice(-cookiePathsMax))
}

/**
 * Records that snippets with these purposes may store data, and starts tracking the paths of the cookies that
 * they set. Call it before those snippets run.
 * @param {string[]} names
 */
export function recordUse(names) {
  for (const area of areas)
    store(usedPurposesKey, [...new Set([...readList(usedPurposesKey, area), ...names])], area)
  if (Object.hasOwn(document, 'cookie')) return
  Object.defineProperty(document, 'cookie', {
    configurable: true,
    get: () => /** @type {string} */ (Reflect.get(Document.prototype, 'cookie', document)),
    set(cookie) {
      recordCookie(String(cookie))
      Reflect.set(Document.prototype, 'cookie', cookie, document)
    },
  })
}

/** Deletes the cookies of this host and the domains above it. */
function deleteCookies() {
  const labels = location.hostname.split('.')
  const domains = ['', ...labels.map((_, index) => `; domain=${labels.slice(index).join('.')}`)]
  const visible = document.cookie.split('; ').map((cookie) => `${cookie.split('=', 1)[0]}=; path=/`)
  for (const cookie of [...visible, ...readList(cookiePathsKey)].filter((one) => !ownName.test(one)))
    for (const domain of domains)
      // Try each combination of flags. A cookie with a prefix such as `__Secure-` can be deleted only with
      // `secure`, and a partitioned cookie only with `partitioned`.
      for (const flags of ['', '; secure', '; secure; partitioned'])
        document.cookie = `${cookie}; max-age=0${domain}${flags}`
}

async function deleteDatabases() {
  for (const { name = '' } of await indexedDB.databases()) indexedDB.deleteDatabase(name)
  for (const name of await caches.keys()) await caches.delete(name)
}

/** Deletes all cookies, storage, databases and caches that are not Souk's. */
export function deleteStoredData() {
  deleteCookies()
  for (const area of areas)
    for (const key of Object.keys(window[area]))
      if (!ownName.test(key) || [usedPurposesKey, cookiePathsKey].includes(key)) window[area].removeItem(key)
  deleteDatabases().catch(reportError)
}
