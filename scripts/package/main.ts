/**
 * `npm run package`: builds the bundle, and from it the npm tarball and the Debian package. See README.md.
 */

import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { manualFiles } from '#util/pages.ts'
import { nativePackages, root, writeBundle } from './bundle.ts'
import { writeDeb } from './deb.ts'
import { copyNativePackages, formatLicenses, readManifest } from './dependencies.ts'

/** The interfaces that operators write code against, as `souk/extension` and so on. */
const typings = ['node/extension.ts', 'node/extension-data.ts', 'node/shop/payments/gateway.ts']

const source = readManifest(root)
const { values: flags } = parseArgs({
  allowNegative: true,
  options: {
    out: { type: 'string', default: join(root, 'dist') },
    node: { type: 'string', default: resolve(process.execPath, '../..') },
    version: { type: 'string', default: source.version },
    compression: { type: 'string', default: 'gzip' },
    tarball: { type: 'boolean', default: true },
    deb: { type: 'boolean', default: true },
  },
})
const { version, compression } = flags
const out = resolve(flags.out)
const program = join(out, 'bundle')
const manifest = {
  name: source.name,
  version,
  description: source.description,
  license: source.license,
  type: 'module',
  bin: { souk: 'bin/souk' },
  exports: { './package.json': './package.json', './*': { types: './types/*.d.ts' } },
  engines: { node: '>=26' },
  os: ['!win32'],
  dependencies: Object.fromEntries(nativePackages.map((name) => [name, source.dependencies?.[name]])),
}

rmSync(program, { recursive: true, force: true })
writeFileSync(join(program, 'THIRD-PARTY-LICENSES'), formatLicenses(await writeBundle(program)))
writeFileSync(join(program, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`)
cpSync(join(root, 'scripts/package/souk'), join(program, 'bin/souk'))
cpSync(join(root, 'scripts/node/check.cjs'), join(program, 'lib/check.cjs'))
for (const name of ['LICENSE', 'README.md']) cpSync(join(root, name), join(program, name))
copyNativePackages(program)
mkdirSync(join(program, 'types'))
for (const path of typings) {
  // Turn each file into a declaration file by rewriting its imports. That is enough, because these files have
  // only types, and import only each other.
  const text = readFileSync(join(root, path), 'utf8').replaceAll(/'[.#][\w/]*\/([\w-]+)\.ts'/g, "'./$1.js'")
  writeFileSync(join(program, 'types', `${basename(path, '.ts')}.d.ts`), text)
}
console.log(program)

if (flags.tarball) {
  // Add the guides and the example extensions only to the npm tarball. The Debian package and the container
  // image have them in /usr/share/souk.
  const guides = [...manualFiles, 'examples/extensions/*']
  for (const path of globSync(guides, { cwd: root }))
    cpSync(join(root, path), join(program, path), { recursive: true })
  execFileSync('npm', ['pack', '--loglevel=error', '--pack-destination', out], { cwd: program })
  for (const name of new Set(guides.map((glob) => glob.split('/')[0]!)))
    rmSync(join(program, name), { recursive: true })
  console.log(join(out, `souk-${version}.tgz`))
}
if (flags.deb) {
  if (process.platform === 'linux' && spawnSync('dpkg-deb', ['--version']).status === 0)
    console.log(writeDeb(out, { program, nodePrefix: flags.node, version, compression }))
  else console.error('No Debian package was built: that needs Linux and dpkg-deb.')
}
