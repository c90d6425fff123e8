/** Imports the operator's extensions, within a time limit, and hashes their code. */

import { createHash, hash } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync, realpathSync } from 'node:fs'
import { registerHooks } from 'node:module'
import { setImmediate } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { inspect } from 'node:util'
import { Worker } from 'node:worker_threads'
import { UsageError } from '#server/flags/command-line.ts'

/** The time limit for the import and the `setup` of one extension. */
const loadTimeoutMsDefault = 20_000

/** A module that has been imported. */
type ImportedModule = {
  /** Its default export. */
  readonly exported: unknown
  readonly url: string
  /** A hash of the contents of the module's file and of all files that it imports, without their paths. */
  readonly hash: string
}

/**
 * The source of a thread that kills the process if an extension takes too long to load. A timer on the main
 * thread would never fire during an endless loop.
 */
const watchdogSource = `
  const { workerData } = process.getBuiltinModule('node:worker_threads')
  setTimeout(() => {
    process.getBuiltinModule('node:fs').writeSync(2, workerData.message)
    process.kill(process.pid, 'SIGKILL')
  }, workerData.delayMs)`

/** Records which files each file imports, from now until the result is disposed. */
function recordImports(): { readonly imports: Map<string, Set<string>> } & Disposable {
  const imports = new Map<string, Set<string>>()
  const hooks = registerHooks({
    resolve(specifier, context, nextResolve) {
      if (specifier.startsWith('souk/')) throw new Error(`${specifier} has only types; use \`import type\``)
      const resolved = nextResolve(specifier, context)
      if (resolved.url.startsWith('file:'))
        imports.getOrInsert(context.parentURL ?? '', new Set()).add(resolved.url)
      return resolved
    },
  })
  return { imports, [Symbol.dispose]: () => hooks.deregister() }
}

async function importModule(file: string, imports: Map<string, Set<string>>): Promise<ImportedModule> {
  const entry = pathToFileURL(realpathSync(file)).href
  const { default: exported } = (await import(entry)) as { default?: unknown }
  const urls = new Set([entry])
  for (const url of urls) for (const imported of imports.get(url) ?? []) urls.add(imported)
  // Leave native addons out of the hash, because they differ between CPU architectures.
  const portable = [...urls].filter((url) => !url.endsWith('.node'))
  const digests = portable.map((url) => hash('sha256', readFileSync(new URL(url)))).sort()
  const digest = createHash('sha256').update(digests.join()).digest('hex')
  return { exported, url: entry, hash: digest.slice(0, 12) }
}

/** Returns an error's message, and where in the operator's files it arose. */
function describe(error: unknown, isOwn: (line: string) => boolean): string {
  if (!(error instanceof Error)) return inspect(error)
  const lines = error.stack?.split('\n') ?? []
  const place = lines.find((line) => /:\d+(:\d+)?\)?$/.test(line) && isOwn(line))
  return place === undefined ? error.message : `${error.message}\n  ${place.trim()}`
}

/** Runs `load`, and fails if it takes too long, or if it leaves an error that nothing handles. */
async function supervise<Result>(subject: string, timeoutMs: number, load: () => Promise<Result>) {
  const reason = `it has not finished loading after ${timeoutMs / 1_000} s`
  const workerData = { message: `souk: ${subject}: ${reason}\n`, delayMs: timeoutMs + 2_000 }
  const watchdog = new Worker(watchdogSource, { eval: true, workerData, execArgv: [] })
  await once(watchdog, 'online')
  const { promise: failure, reject } = Promise.withResolvers<never>()
  const timer = setTimeout(() => reject(new Error(reason)), timeoutMs)
  process.on('uncaughtException', reject).on('unhandledRejection', reject)
  try {
    // Wait one more turn of the event loop after loading, so that Node.js reports any unhandled rejection
    // from the extension first.
    return await Promise.race([load().then((result) => setImmediate(result)), failure])
  } finally {
    clearTimeout(timer)
    await watchdog.terminate()
    process.off('uncaughtException', reject).off('unhandledRejection', reject)
  }
}

/**
 * Loads extensions, one after the other. `install` gets a function that imports the module.
 * @throws UsageError with the file and the reason.
 */
export async function loadExtensions<Installed>(
  files: readonly string[],
  install: (load: () => Promise<ImportedModule>, earlier: readonly Installed[]) => Promise<Installed>,
  timeoutMs = loadTimeoutMsDefault,
): Promise<Installed[]> {
  const installed: Installed[] = []
  if (files.length === 0) return installed
  using recorder = recordImports()
  const { imports } = recorder
  for (const file of files) {
    const subject = `--extension ${file}`
    try {
      const load = () => install(() => importModule(file, imports), installed)
      installed.push(await supervise(subject, timeoutMs, load))
    } catch (cause) {
      const urls = [...imports.values()].flatMap((imported) => [...imported])
      const isOwn = (line: string): boolean => urls.some((url) => line.includes(url))
      throw new UsageError(`${subject}: ${describe(cause, isOwn)}`, { cause })
    }
  }
  return installed
}
