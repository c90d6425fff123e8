/**
 * The linter's rules, which include the layers of ARCHITECTURE.md. `test/repository/lint.test.ts` shows that
 * each restriction rejects an example.
 */

import { builtinModules } from 'node:module'
import type { OxlintConfig, OxlintOverride } from 'oxlint'
import manifest from './package.json' with { type: 'json' }

/** The top-level folders of the product. Each folder may import only from the folders before it. */
const layers = ['util/', 'crdt/', 'node/', 'http/', 'features/', 'server/', 'cli/']

/**
 * The same order inside a layer. Files that are directly in the parent folder, such as `node/core/wiring.ts`,
 * come last: they combine the subfolders.
 */
const sublayers = {
  'node/': ['core/', 'shop/', 'ops/'],
  'node/core/': ['raft/', 'sqlite/', 'network/', 'log/', 'cluster/', 'homes/', 'state/'],
  'http/': ['core/', 'shop/', 'ops/'],
}

/** The code that the simulator runs. This code gets time, randomness, network and disk through ports. */
const simulated = ['util/', 'crdt/', 'node/', 'features/*/node/']
/** The parts of that code which the simulator replaces. They use real sockets, threads and timers. */
const replaced = ['util/thread.ts', 'node/core/network/', 'node/core/state/reports/worker.ts']
/** The folders that read and write the databases. The simulator runs them on SQLite in memory. */
const storage = ['node/core/sqlite/', 'node/core/state/']

/** The only folders that may import these packages. */
const packageOwners = [
  // The launcher uses an empty database as a lock.
  { packages: ['better-sqlite3'], owners: [...storage, 'cli/local/lock.ts'] },
  { packages: ['yjs'], owners: ['crdt/'] },
  {
    packages: ['libp2p', '@libp2p/**', '@chainsafe/**', '@multiformats/**'],
    owners: ['node/core/network/'],
  },
]

/** The packages that simulated code may import. It uses none of them to read a clock or to do I/O. */
const deterministicPackages = [
  'zod',
  'es-toolkit',
  'yjs',
  'ipaddr.js',
  'temporal-polyfill',
  '@orama/stemmers',
  'htmlparser2',
  'node:zlib',
]

/** The functions of Node.js that simulated code may call. Their results depend only on their arguments. */
const deterministicBuiltIns = {
  'node:crypto': ['hash', 'createHash', 'createHmac', 'timingSafeEqual', 'Hash'],
  'node:perf_hooks': ['createHistogram'],
  'node:url': ['domainToUnicode'],
}

/** All other dependencies and modules of Node.js. */
const otherPackages = [...Object.keys(manifest.dependencies), ...builtinModules.map((name) => `node:${name}`)]
  .filter((name) => !deterministicPackages.includes(name) && !(name in deterministicBuiltIns))
  .flatMap((name) => [name, `${name}/**`])

/** Imports that the files in `folders` must not have. A folder ends in a slash, and anything else is a file. */
type Restriction = {
  readonly folders: readonly string[]
  readonly except?: readonly string[]
  /**
   * Globs for the forbidden specifiers. A glob that starts with `!` permits its matches, and oxlint applies
   * that permission to all restrictions of the folder (`test/findings/oxlint-negation-spans-patterns.sh`). So
   * keep it narrow.
   */
  readonly group: string[]
  readonly allowImportNames?: string[]
  readonly allowTypeImports?: boolean
  readonly message: string
}

/** Forbids each of the `folders` in `parent` to import from later folders, and from the files of `parent`. */
function restrictToEarlier(parent: string, folders: readonly string[]): Restriction[] {
  return folders.map((folder, index) => ({
    folders: [parent + folder],
    group: [`#${parent}*.ts`, ...folders.slice(index + 1).map((later) => `#${parent}${later}**`)],
    message: `${parent}${folder} may import only from the layers below it. See "Layers" in ARCHITECTURE.md.`,
  }))
}

const restrictions: readonly Restriction[] = [
  ...restrictToEarlier('', layers),
  ...Object.entries(sublayers).flatMap(([parent, folders]) => restrictToEarlier(parent, folders)),
  {
    folders: ['node/core/', 'node/shop/', 'node/ops/'],
    group: ['#node/restore/**'],
    message: 'node/restore/ combines the modules, so neither the core nor a module may import it.',
  },
  {
    folders: [''],
    group: ['../**', '**/../**'],
    message: 'Start at a top-level folder, as in "#node/api.ts", instead of climbing with "../".',
  },
  {
    folders: layers,
    group: ['#scripts/**', '#test/**', '#bench/**', '#examples/**'],
    message: 'The product must not import its tools, tests or examples.',
  },
  { folders: ['examples/'], group: ['#*/**'], message: 'An example must work outside the repository.' },
  {
    folders: ['features/*/node/'],
    group: ['#http/**', '#features/**', '!#features/*/node/**'],
    message: 'The module of a feature runs in the simulator, which has no HTTP server.',
  },
  {
    folders: ['http/core/'],
    group: ['#node/shop/**', '#node/ops/**', '!#node/shop/theme/schema/**'],
    message: 'http/core/ knows the modules only through the types that node/api.ts exports.',
  },
  {
    folders: ['cli/'],
    group: ['#node/**', '#http/**', '#features/**'],
    allowTypeImports: true,
    message: 'The CLI calls a running node over HTTP, and works on a stopped node through server/.',
  },
  {
    folders: ['node/', 'features/*/node/'],
    // The folders below the network may import none of its files, not even the ports.
    except: ['node/core/raft/', 'node/core/sqlite/', 'node/core/network/'],
    group: ['#node/core/network/**', '!#node/core/network/{port,messages,rpc,frames,handshake}.ts'],
    allowTypeImports: true,
    message: 'The simulator replaces the network, so use the port `Transport`.',
  },
  {
    folders: [...simulated, 'http/', 'features/'],
    except: storage,
    group: ['#node/core/sqlite/{open,connection}.ts'],
    allowTypeImports: true,
    message: 'The simulator replaces the disk, so use the connections that the core has opened.',
  },
  ...packageOwners.map(({ packages, owners }) => ({
    folders: layers,
    except: owners,
    group: packages,
    message: `Only ${owners.join(' and ')} may use this package.`,
  })),
  {
    folders: simulated,
    except: [...replaced, ...storage, 'util/metrics.ts'],
    group: otherPackages,
    allowTypeImports: true,
    message: 'This code runs in the simulator, so it must do its I/O through a port.',
  },
  {
    folders: storage,
    except: replaced,
    group: ['node:timers', 'node:timers/*'],
    message: 'This code runs in the simulator, so use the port `Clock`.',
  },
  ...Object.entries(deterministicBuiltIns).map(([name, allowImportNames]) => ({
    folders: simulated,
    except: replaced,
    group: [name],
    allowImportNames,
    message: 'This code runs in the simulator, so get time and randomness through a port.',
  })),
]

function toGlob(path: string): string {
  return path.endsWith('.ts') ? path : `${path}**/*.ts`
}

/**
 * Returns one override for each folder that a restriction names. The linter uses only the last override that
 * matches a file. So a subfolder comes after its parent, and repeats the restrictions of the parent.
 */
function restrictImports(): OxlintOverride[] {
  const named = new Set(restrictions.flatMap(({ folders, except = [] }) => [...folders, ...except]))
  return [...named].toSorted().map((path) => {
    const isIn = (folder: string): boolean => path.startsWith(folder)
    const patterns = restrictions.flatMap(({ folders, except = [], ...pattern }) =>
      folders.some(isIn) && !except.some(isIn) ? [pattern] : [],
    )
    return { files: [toGlob(path)], rules: { 'no-restricted-imports': ['error', { patterns }] } }
  })
}

const temporal = { name: 'Temporal', message: 'Some builds of Node.js lack it. Import util/temporal.ts.' }
const usePort = 'This code runs in the simulator, so use the port `Clock` or `Random`.'
const clockGlobals = ['Date', 'performance', 'setTimeout', 'setInterval', 'setImmediate', 'crypto']

const randomProperties = [
  { object: 'Math', property: 'random', message: usePort },
  { object: 'process', property: 'hrtime', message: usePort },
]

/** The code that must read an order's history as events. */
const eventReaders = ['node/shop/', 'http/shop/', 'http/ops/extensions/', 'features/']
/** The parts of that code which may read a property named `history`. */
const historyReaders = [
  'node/shop/orders/ledger/',
  // The API's field has the same name.
  'http/shop/orders/serializers.ts',
  // This code reads another history: that of products, or of deliveries.
  'node/shop/{catalog,webhooks}/',
  'node/shop/mail/{channel,mailer,troubles}.ts',
  'http/shop/catalog/',
  'features/imports/',
]
const storedHistory = {
  property: 'history',
  message: 'Only the ledger reads an order’s stored history. Use `listEvents` or `getRevision`.',
}

/**
 * Returns the overrides that forbid properties. The linter uses only the last override that matches a file,
 * so the last override repeats both restrictions for the simulated code that reads events.
 */
function restrictProperties(): OxlintOverride[] {
  const forbid = (folders: string[], except: string[], properties: object[]): OxlintOverride => ({
    files: folders.map(toGlob),
    excludeFiles: except.map(toGlob),
    rules: { 'no-restricted-properties': ['error', ...properties] },
  })
  return [
    forbid(simulated, replaced, randomProperties),
    forbid(eventReaders, historyReaders, [storedHistory]),
    forbid(['node/shop/', 'features/*/node/'], historyReaders, [...randomProperties, storedHistory]),
  ]
}

export default {
  plugins: ['typescript', 'import', 'promise', 'vitest', 'unicorn'],
  categories: { correctness: 'error' },
  rules: {
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-promises': 'error',
    'typescript/await-thenable': 'error',
    'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
    'typescript/no-explicit-any': 'error',
    'import/no-cycle': ['error', { ignoreTypes: false }],
    'no-empty': 'error',
    eqeqeq: 'error',
    'no-restricted-globals': ['error', temporal],
    'max-lines': ['error', { max: 500, skipComments: true }],
    'max-lines-per-function': ['error', { max: 70, skipComments: true }],
    'vitest/no-disabled-tests': 'error',
    'vitest/valid-expect': ['error', { maxArgs: 2 }],
    'vitest/no-focused-tests': 'error',
    'vitest/expect-expect': [
      'error',
      { assertFunctionNames: ['expect', 'expect*', 'walk*', 'check*', 'assert*'] },
    ],
  },
  overrides: [
    ...restrictImports(),
    ...restrictProperties(),
    {
      files: simulated.map(toGlob),
      excludeFiles: replaced.map(toGlob),
      rules: {
        'no-restricted-globals': [
          'error',
          {
            globals: [temporal, ...clockGlobals.map((name) => ({ name, message: usePort }))],
            checkGlobalObject: true,
          },
        ],
      },
    },
    // The restrictions above recognize a module of Node.js only by its prefix.
    { files: layers.map(toGlob), rules: { 'unicorn/prefer-node-protocol': 'error' } },
    { files: ['test/**'], rules: { 'max-lines-per-function': 'off' } },
  ],
  ignorePatterns: ['node_modules', '.node', '.souk', '*.worker.d.ts'],
} satisfies OxlintConfig
