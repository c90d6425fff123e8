/** Builds the Debian package for this machine's architecture. */

import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  realpathSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { manualFiles } from '#util/pages.ts'
import { root } from './bundle.ts'

const run = (file: string, ...args: string[]): string => execFileSync(file, args, { encoding: 'utf8' })

/**
 * Matches the shared libraries that need not be copied, because the Debian package depends on them (`Depends`
 * in deploy/debian/control).
 */
const systemLibrary = /^(ld-linux.*|lib(c|m|dl|rt|pthread|stdc\+\+|gcc_s|atomic))\.so/

/**
 * Copies the Node.js in `prefix`, with its own shared libraries and licenses.
 * @throws If it needs other libraries.
 */
function copyRuntime(prefix: string, target: string): void {
  const node = join(prefix, 'bin/node')
  cpSync(node, join(target, 'bin/node'))
  for (const [, name = '', path = ''] of run('ldd', node).matchAll(/(\S+) => (.+) \(0x/g)) {
    if (path.startsWith(`${prefix}/bin/../lib/`)) cpSync(realpathSync(path), join(target, 'lib', name))
    else if (!systemLibrary.test(basename(name)))
      throw new Error(`${node} needs ${path}; pass --node with an unpacked release from nodejs.org`)
  }
  if (existsSync(join(prefix, 'LICENSE'))) cpSync(join(prefix, 'LICENSE'), join(target, 'LICENSE'))
  // If this Node.js comes from conda, copy the licenses from conda's package cache.
  for (const file of globSync('conda-meta/*.json', { cwd: prefix })) {
    const record = JSON.parse(readFileSync(join(prefix, file), 'utf8')) as { extracted_package_dir?: string }
    const licenses = `${record.extracted_package_dir}/info/licenses`
    if (existsSync(licenses))
      cpSync(licenses, join(target, 'licenses', basename(file, '.json')), { recursive: true })
  }
  run(join(target, 'bin/node'), join(root, 'scripts/node/check.cjs'))
  // Check that this Node.js has `node:ffi`, which a build can omit. The service uses it to notify systemd.
  run(join(target, 'bin/node'), '--no-warnings', '--eval', 'require("node:ffi")')
}

/** Returns the content of `md5sums`, which `dpkg --verify` reads. */
function formatChecksums(tree: string): string {
  return globSync('usr/**', { cwd: tree })
    .filter((path) => statSync(join(tree, path)).isFile())
    .toSorted()
    .map(
      (path) =>
        `${createHash('md5')
          .update(readFileSync(join(tree, path)))
          .digest('hex')}  ${path}\n`,
    )
    .join('')
}

type DebOptions = {
  /** The directory with the bundle and the native packages. */
  readonly program: string
  /** The directory with `bin/node`. */
  readonly nodePrefix: string
  readonly version: string
  /** An algorithm of `dpkg-deb -Z`. */
  readonly compression: string
}

/** Writes the package into the directory `out`, and returns its path. */
export function writeDeb(out: string, { program, nodePrefix, version, compression }: DebOptions): string {
  using temporary = mkdtempDisposableSync(join(out, 'deb-'))
  const tree = temporary.path
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(tree, path)), { recursive: true })
    writeFileSync(join(tree, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 })
  }
  const read = (path: string): string => readFileSync(join(root, path), 'utf8')
  const installed = join(tree, 'usr/lib/souk/package')
  cpSync(program, installed, { recursive: true })
  copyRuntime(realpathSync(nodePrefix), join(installed, 'runtime'))
  write('usr/bin/souk', read('deploy/debian/souk'))
  write('usr/lib/souk/environment', read('deploy/debian/environment'))
  for (const name of globSync('*', { cwd: join(root, 'deploy/systemd') }))
    write(`usr/lib/systemd/system/${name}`, read(`deploy/systemd/${name}`))
  write('usr/share/bash-completion/completions/souk', run(join(installed, 'bin/souk'), 'completion', 'bash'))
  write('usr/share/zsh/vendor-completions/_souk', read('deploy/debian/completion.zsh'))
  write('usr/share/doc/souk/copyright', `${read('LICENSE')}\n${read('deploy/debian/copyright')}`)
  // Install the guides in /usr/share/souk. Error messages refer to these pages, and minimal systems don't
  // install /usr/share/doc.
  const guides = [...manualFiles, 'examples/extensions/*.ts', 'deploy/*.*']
  for (const path of globSync(guides, { cwd: root }))
    cpSync(join(root, path), join(tree, 'usr/share/souk', path))

  const contents = createHash('sha256').update(formatChecksums(tree)).digest('hex')
  const values: Record<string, string> = {
    // Write `1.1.0-dev` as `1.1.0~dev`, because Debian sorts a version with a tilde before the release.
    VERSION: version.replaceAll('-', '~'),
    ARCHITECTURE: run('dpkg', '--print-architecture').trim(),
    SIZE: String(Number.parseInt(run('du', '-sk', tree))),
    RELEASE: `${version}-${contents.slice(0, 8)}`,
  }
  const fill = (name: string): string =>
    read(`deploy/debian/${name}`).replaceAll(/@([A-Z]+)@/g, (all, key: string) => values[key] ?? all)
  write('usr/lib/souk/activate', fill('activate'))
  write('DEBIAN/md5sums', formatChecksums(tree))
  for (const name of ['control', 'postinst', 'prerm', 'postrm']) write(`DEBIAN/${name}`, fill(name))
  run('chmod', '-R', 'u=rwX,go=rX', tree)
  const file = join(out, `souk_${version}_${values['ARCHITECTURE']}.deb`)
  run('dpkg-deb', '--root-owner-group', `-Z${compression}`, '-z6', '--build', tree, file)
  return file
}
