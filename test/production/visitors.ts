/** New visitors with real clients. Each looks up the name, and opens a connection of its own. */

import { once, EventEmitter } from 'node:events'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '#test/fixtures/real-cluster.ts'
import { directory, sh, startDaemon } from './shell.ts'
import { launchTrustingBrowser } from './shoppers.ts'

/** A visitor who has no page after this time is lost. */
const patienceMs = 15_000

/** Opens a URL as a new visitor. Returns how long the page took, or null if the visitor is lost. */
export type Visit = (url: string) => Promise<number | null>

async function measure(load: () => Promise<unknown>): Promise<number | null> {
  const startMs = performance.now()
  const loaded = load().then(
    () => performance.now() - startMs,
    () => null,
  )
  return await Promise.race([loaded, sleep(patienceMs, null)])
}

async function startChromium(): Promise<Visit> {
  const browser = await launchTrustingBrowser()
  return async (url) => {
    await using context = await browser.newContext()
    const page = await context.newPage()
    return await measure(async () => {
      if ((await page.goto(url))?.ok() !== true) throw new Error('no page')
    })
  }
}

/**
 * Drives Firefox by WebDriver BiDi, which lets many tabs wait at once. Each user context has its own DNS cache
 * and connections.
 */
async function startFirefox(): Promise<Visit> {
  mkdirSync(join(directory, 'firefox'))
  // One content process serves all tabs, because starting one for each visitor would slow the hosts down.
  const preferences = {
    'fission.autostart': false,
    'dom.ipc.processCount': 1,
    'dom.ipc.keepProcessesAlive.web': 1,
  }
  const lines = Object.entries(preferences).map(([name, value]) => `user_pref("${name}", ${value});\n`)
  writeFileSync(join(directory, 'firefox/user.js'), lines.join(''))
  await sh(
    `certutil -d sql:firefox -N --empty-password; certutil -d sql:firefox -A -n pebble -t C,, -i root.pem`,
  )
  startDaemon(
    'firefox',
    'HOME=$PWD exec firefox-esr --headless --profile firefox --remote-debugging-port 9222',
  )
  await until('Firefox listens', () =>
    readFileSync(join(directory, 'firefox.log'), 'utf8').includes('listening'),
  )
  const socket = new WebSocket('ws://127.0.0.1:9222/session')
  const replies = new EventEmitter().setMaxListeners(0)
  socket.addEventListener('message', ({ data }) => {
    const reply = JSON.parse(data as string)
    replies.emit(`reply ${reply.id}`, reply)
  })
  await once(socket, 'open')
  let lastId = 0
  const send = async (method: string, params: object) => {
    socket.send(JSON.stringify({ id: (lastId += 1), method, params }))
    const [{ error, message, result }] = await once(replies, `reply ${lastId}`)
    if (error !== undefined) throw new Error(`${method}: ${message}`)
    return result
  }
  await send('session.new', { capabilities: {} })
  return async (url) => {
    const { userContext } = await send('browser.createUserContext', {})
    const { context } = await send('browsingContext.create', { type: 'tab', userContext, background: true })
    const waitMs = await measure(async () => {
      await send('browsingContext.navigate', { context, url, wait: 'complete' })
      const expression = `performance.getEntriesByType('navigation')[0].responseStatus`
      const { result } = await send('script.evaluate', {
        expression,
        target: { context },
        awaitPromise: false,
      })
      if (result.value !== 200) throw new Error('no page')
    })
    await send('browser.removeUserContext', { userContext })
    return waitMs
  }
}

/** Starts the browsers, and returns the clients by name. */
export async function startClients(): Promise<Record<string, Visit>> {
  const run = (command: string): Visit => {
    const script = `SSL_CERT_FILE=root.pem SSL_CERT_DIR=none exec timeout ${patienceMs / 1_000} ${command} "$1"`
    return (url) => measure(() => sh(script, url))
  }
  return {
    Firefox: await startFirefox(),
    Chromium: await startChromium(),
    curl: run('curl -fsSL --cacert root.pem'),
    Python: run(`/usr/bin/python3 -c 'import sys, urllib.request; urllib.request.urlopen(sys.argv[1])'`),
  }
}
