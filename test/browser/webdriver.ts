/**
 * Drives Firefox and WebKitGTK as Debian builds them, which Playwright can't. Both have the commands of
 * WebDriver: WebKit over HTTP, and Firefox over Marionette, the protocol behind geckodriver.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { claimBasePort } from '#test/fixtures/ports.ts'
import { until } from '#test/fixtures/real-cluster.ts'

/** A browser with one tab. It accepts any certificate. No method waits for a page: use `waitFor`. */
export type Tab = {
  /** Evaluates an expression. Its value must be JSON. */
  read<Value>(expression: string): Promise<Value>
  click(selector: string): Promise<void>
  type(selector: string, text: string): Promise<void>
  /** A window is at least 450 to 500 px wide. */
  resize(width: number, height: number): Promise<void>
  screenshot(path: string): Promise<void>
  close(): Promise<void>
}

/** The commands in use, by their names in Marionette, with their paths in WebDriver. */
const paths = {
  ExecuteScript: 'execute/sync',
  FindElement: 'element',
  ElementClick: 'element/ID/click',
  ElementSendKeys: 'element/ID/value',
  SetWindowRect: 'window/rect',
  TakeScreenshot: 'screenshot',
}
type Send = <Value>(command: keyof typeof paths, parameters: { [name: string]: unknown }) => Promise<Value>

const capabilities = { pageLoadStrategy: 'none', acceptInsecureCerts: true }
/** Longer than the start of a browser on a busy machine. */
const commandTimeoutMs = 90_000
/** WebKitWebDriver never responds to some screenshots, although the page has been painted. */
const screenshotTimeoutMs = 5_000

function toTab(send: Send, close: () => Promise<void>): Tab {
  const find = async (value: string): Promise<unknown> =>
    Object.values(await send<object>('FindElement', { using: 'css selector', value }))[0]
  return {
    read: (expression) => send('ExecuteScript', { script: `return (${expression})`, args: [] }),
    click: async (selector) => await send('ElementClick', { id: await find(selector) }),
    type: async (selector, text) => await send('ElementSendKeys', { id: await find(selector), text }),
    resize: (width, height) => send('SetWindowRect', { width, height }),
    screenshot: async (path) =>
      writeFileSync(path, await send<string>('TakeScreenshot', { full: false }), 'base64'),
    close,
  }
}

/**
 * Starts a program with a free port and a temporary home, and opens a session at that port. Closing the tab
 * ends the program and its children.
 */
async function launch(
  prepare: (port: number, home: string) => string[],
  startSession: (port: number) => Promise<Send>,
): Promise<Tab> {
  const { port, release } = await claimBasePort()
  const home = mkdtempSync(join(tmpdir(), 'souk-browser-'))
  const env = {
    ...process.env,
    HOME: home,
    TMPDIR: home,
    WEBKIT_DISABLE_COMPOSITING_MODE: '1',
    NO_AT_BRIDGE: '1',
  }
  // The shell ends its process group when its input closes, and so also when this process is killed.
  const args = ['-c', '"$@" & read -r _; kill 0', 'sh', ...prepare(port, home)]
  const child = spawn('sh', args, { env, detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
  const exited = once(child, 'exit')
  const close = async (): Promise<void> => {
    child.stdin.end()
    await exited
    await release()
    rmSync(home, { recursive: true, force: true, maxRetries: 10 })
  }
  try {
    return toTab(await startSession(port), close)
  } catch (error) {
    await close()
    throw error
  }
}

async function request<Value>(url: string, body?: object, timeoutMs = commandTimeoutMs): Promise<Value> {
  const options = body && { method: 'POST', body: JSON.stringify(body) }
  const response = await fetch(url, { ...options, signal: AbortSignal.timeout(timeoutMs) }).catch(
    (cause: unknown) => Promise.reject(new Error(`${url} did not respond`, { cause })),
  )
  const { value } = (await response.json()) as { value: Value }
  if (!response.ok) throw new Error(`${url}: ${JSON.stringify(value)}`)
  return value
}

/** Starts WebKitGTK on a virtual screen. */
export function launchWebKit(): Promise<Tab> {
  // The pointer starts at the center of the screen. `:focus` matches only while it is over the window.
  const screen = '-screen 0 800x1000x24'
  return launch(
    (port) => ['xvfb-run', '-a', '-s', screen, 'WebKitWebDriver', `--port=${port}`],
    async (port) => {
      const base = `http://127.0.0.1:${port}`
      await until('WebKitWebDriver listens', () => request(`${base}/status`).catch(() => null))
      const wanted = { capabilities: { alwaysMatch: capabilities } }
      const { sessionId } = await request<{ sessionId: string }>(`${base}/session`, wanted)
      return (command, { id, ...body }) => {
        const url = `${base}/session/${sessionId}/${paths[command].replace('ID', String(id))}`
        return command === 'TakeScreenshot'
          ? request(url, undefined, screenshotTimeoutMs)
          : request(url, body)
      }
    },
  )
}

type Reply = [type: 1, id: number, error: object | null, result: { value?: unknown } | null]

/** Returns a function that sends a command of Marionette. Each message is `LENGTH:JSON`. */
function speakMarionette(socket: Socket) {
  let received = Buffer.alloc(0)
  let lastId = 0
  socket.on('data', (bytes: Buffer) => {
    received = Buffer.concat([received, bytes])
    for (let start; (start = received.indexOf(':') + 1) > 0;) {
      const end = start + Number(received.toString('utf8', 0, start - 1))
      if (received.length < end) return
      const reply = JSON.parse(received.toString('utf8', start, end)) as Reply
      received = received.subarray(end)
      socket.emit(`reply ${reply[1]}`, reply)
    }
  })
  // Firefox resets the connection when it ends. A command that is waiting gets the error from `once`.
  socket.on('error', () => socket.destroy())
  return async <Value>(command: string, parameters: object): Promise<Value> => {
    const text = JSON.stringify([0, (lastId += 1), `WebDriver:${command}`, parameters])
    socket.write(`${Buffer.byteLength(text)}:${text}`)
    const signal = AbortSignal.timeout(commandTimeoutMs)
    const [[, , error, result]] = (await once(socket, `reply ${lastId}`, { signal })) as [Reply]
    if (error !== null) throw new Error(`${command}: ${JSON.stringify(error)}`)
    return result?.value as Value
  }
}

/** A proxy that does not exist keeps Firefox from calling its vendor. Loopback addresses bypass it. */
const preferences = {
  'network.proxy.type': 1,
  'network.proxy.ssl': '127.0.0.1',
  'network.proxy.ssl_port': 9,
  'network.proxy.http': '127.0.0.1',
  'network.proxy.http_port': 9,
  'network.proxy.no_proxies_on': '.test',
  'network.proxy.failover_direct': false,
}

/** Starts the Firefox at `path`, headless. */
export function launchFirefox(path: string): Promise<Tab> {
  return launch(
    (port, home) => {
      const all = Object.entries({ ...preferences, 'marionette.port': port })
      const lines = all.map(([name, value]) => `user_pref("${name}", ${JSON.stringify(value)});\n`)
      writeFileSync(join(home, 'user.js'), lines.join(''))
      return [path, '--headless', '--marionette', '--no-remote', '--profile', home]
    },
    async (port) => {
      const socket = await until('Firefox listens', () => {
        const attempt = connect(port, '127.0.0.1')
        return once(attempt, 'connect').then(
          () => attempt,
          () => null,
        )
      })
      const send = speakMarionette(socket)
      await send('NewSession', capabilities)
      return send
    },
  )
}
