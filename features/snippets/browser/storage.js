/**
 * What snippets store in the browser, and its deletion after a withdrawal. A browser does not tell which
 * script has stored something, so everything goes that is not Souk's.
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
    // The value then holds only for this page.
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
 * Remembers a cookie whose path is not `/`, because the page on which consent is withdrawn may not see it.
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
 * Call it before the snippets of these purposes run.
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
      // A prefix such as `__Secure-` needs `secure`, and a partitioned cookie is another cookie.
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
