/** The rules for imports that the linter can't express. `oxlint.config.ts` has all others. */

import { describe, expect, test } from 'vitest'
import type { Module } from '#node/core/module.ts'
import { application } from '#server/modules.ts'
import { analyzeFile, type Import, listProductFiles, readSource } from './sources.ts'

const files = listProductFiles()

/** Returns the name of the module that a file belongs to, such as `carts`, or undefined if there is none. */
function findModule(path: string): string | undefined {
  const [, essential, optional] =
    /^(?:node\/(?:shop|ops)\/([\w-]+)|features\/([\w-]+)\/node)\//.exec(path) ?? []
  // The module in features/returns/ has the name under which it is stored.
  return essential ?? (optional === 'returns' ? 'withdrawals' : optional)
}

/** Returns the imports of `paths` for which `isForbidden` holds, each as `FILE:LINE imports TARGET`. */
function findImports(paths: readonly string[], isForbidden: (imported: Import, path: string) => boolean) {
  expect(paths).not.toEqual([])
  return paths.flatMap((path) =>
    analyzeFile(path)
      .imports.filter((imported) => isForbidden(imported, path))
      .map(({ line, target }) => `${path}:${line} imports ${target}`),
  )
}

describe('a module', () => {
  const listNeeds = ({ name, needs = [] }: Module): string[] => [name, ...needs.flatMap(listNeeds)]

  test.for(application.modules)(
    '$name imports only from the modules that it declares in `needs`',
    (module) => {
      const allowed = [undefined, ...listNeeds(module)]
      const own = files.filter((path) => findModule(path) === module.name)
      // The schema of a theme is plain data, which every layer from node/shop/ upward may use.
      const isForbidden = ({ target }: Import): boolean =>
        !allowed.includes(findModule(target)) && !target.startsWith('node/shop/theme/schema/')
      expect(findImports(own, isForbidden)).toEqual([])
    },
  )

  // A command must write the same rows for the same input. It gets its tables as arguments. A class of a module
  // is a service or a table, which holds state of its own and could reach the network or the clock.
  test('loads no file with a class or a service from its commands.ts and apply.ts, even indirectly', () => {
    const loaded = new Set(files.filter((path) => findModule(path) && /\/(commands|apply)\.ts$/.test(path)))
    // The iterator of a Set also visits what is added during the iteration.
    for (const path of loaded)
      for (const { target, typeOnly } of analyzeFile(path).imports)
        if (!typeOnly && findModule(target) !== undefined) loaded.add(target)
    expect(loaded).toContain('node/shop/orders/ledger/state-machine.ts')
    expect([...loaded].filter((path) => analyzeFile(path).hasService)).toEqual([])
  })
})

describe('pages and endpoints', () => {
  /** The files outside the modules that have only types and plain functions. */
  const sharedValues =
    /^(util\/.+|node\/core\/cluster\/(member|user-events)|crdt\/(order-details|lines))\.ts$/

  /**
   * Returns whether a file has only types, schemas and plain functions. A file of a module qualifies if it has
   * no class or service, and loads only zod, es-toolkit, hashing and other files that qualify.
   */
  function isValueFile(path: string): boolean {
    if (findModule(path) === undefined)
      return sharedValues.test(path) || /^(zod|es-toolkit\/\w+|node:crypto)$/.test(path)
    const { hasService, imports } = analyzeFile(path)
    return !hasService && imports.every(({ target, typeOnly }) => typeOnly || isValueFile(target))
  }

  test('call a node only through node/api.ts, and import nothing else from the node except schemas and plain functions', () => {
    const pages = files.filter((path) => /^(http|features)\//.test(path) && findModule(path) === undefined)
    // A feature passes its module to the API, to get the module's services.
    const interfaces = /^(node\/(api|extension|ops\/monitoring\/status)|features\/[\w-]+\/node\/module)\.ts$/
    const isForbidden = ({ target }: Import): boolean =>
      /^(crdt|node|features\/[\w-]+\/node)\//.test(target) && !interfaces.test(target) && !isValueFile(target)
    expect(findImports(pages, isForbidden)).toEqual([])
  })
})

// The schemas and texts of the shop would double the thread's heap, on every node that sends invoices.
test('the PDF thread loads only its own folder, the path of a QR code, and util/', () => {
  const own = files.filter((path) => /^http\/shop\/invoices\/(pdf\/(?!file|thread)|qr-path)/.test(path))
  const isForbidden = ({ target, typeOnly }: Import): boolean =>
    !typeOnly && files.includes(target) && !own.includes(target) && !target.startsWith('util/')
  expect(findImports(own, isForbidden)).toEqual([])
})

describe('a payment gateway', () => {
  const contract = 'node/shop/payments/gateway.ts'

  test('implements an interface whose file has only types and no imports', () => {
    expect(analyzeFile(contract).imports).toEqual([])
    expect(readSource(contract)).not.toMatch(/^(export )?(const|function|class) /m)
  })

  test('needs no import from Souk except that interface, as the PayPal gateway shows', () => {
    const own = files.filter((path) => path.startsWith('server/payment-gateways/paypal'))
    const isForbidden = ({ target, typeOnly }: Import): boolean =>
      !own.includes(target) && !(target === contract && typeOnly)
    expect(findImports(own, isForbidden)).toEqual([])
  })
})

test('no file names a type as `import("…").Name`, which would hide the import from the linter', () => {
  const inlineType = /(?<!await )\bimport\('[.#][^']+'\)\.[A-Z]|\btypeof import\('[.#]/
  expect(files.filter((path) => !path.endsWith('.d.ts') && inlineType.test(readSource(path)))).toEqual([])
})

// These packages take long to load, and most shops use only some of them.
test.each(['acme-client', 'nodemailer', 'stripe', '@simplewebauthn/server'])(
  'the package %s is imported only dynamically, when it is first needed',
  (name) => {
    // `import { type A } from …` loads the package too. Only `import type` does not.
    const staticImport = new RegExp(`^import (?!type )[^']*'${name}['/]`, 'm')
    expect(files.filter((path) => readSource(path).includes(`import('${name}')`))).not.toEqual([])
    expect(files.filter((path) => staticImport.test(readSource(path)))).toEqual([])
  },
)
