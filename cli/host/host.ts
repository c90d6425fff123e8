import {
  chownSync,
  globSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  rmSync,
  writeFileSync,
  chmodSync,
  existsSync,
  statSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, normalize } from 'node:path'
import { formatRecoveryFile } from '#server/backup/recovery-file.ts'
import { UsageError, type Variables } from '#server/flags/command-line.ts'
import { parseFlags, type NodeFlags } from '#server/flags/flags.ts'
import { isShared, mapFiles, toFileName, toPortable } from '#server/hosts/host-settings.ts'
import { trustAuthorities } from '#server/network/extra-ca.ts'
import { readReloadableConfig, peekClusterId } from '#server/offline.ts'
import { writeAtomically } from '#server/storage/atomic-write.ts'
import { ascending } from '#util/comparators.ts'
import { getErrorMessage } from '#util/errors.ts'
import type { Machine } from './machine.ts'
import { editSettings, parseSettings, readIfPresent, settingsFileName, toLocalUrl } from './settings-file.ts'

/** The only directory that the systemd service may write to, apart from its data directory. */
export const backupDirectory = '/var/backups/souk'
/** The longest name of a node. */
export const nameLengthMax = 63

/**
 * Changes to a host's settings, keyed by environment variable. A setting that names a file has the file's
 * content as its value, instead of the path. An empty value removes the setting.
 */
export type Changes = Variables

/**
 * Converts the operator's flags to `Changes`. It copies the content of files and the AWS credentials from the
 * environment, because the service can read neither the operator's directory nor the operator's environment.
 */
export function toChanges(variables: Variables, environment: NodeJS.ProcessEnv = process.env): Changes {
  const aws = variables['SOUK_BACKUP_TO']?.startsWith('s3:') ? environment : {}
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = aws
  const region = aws['AWS_REGION'] || aws['AWS_DEFAULT_REGION']
  return {
    ...(region ? { SOUK_S3_REGION: region } : {}),
    ...(id && secret
      ? { SOUK_S3_CREDENTIALS_FILE: `aws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n` }
      : {}),
    // Represent an empty file as a line break, because an empty value would remove the setting.
    ...mapFiles(variables, (path) => readFileSync(path, 'utf8') || '\n'),
  }
}

function makeReadableDirectory(path: string): void {
  if (mkdirSync(path, { recursive: true }) !== undefined) chmodSync(path, 0o755)
}

/** The files of a host's node: its settings, its secrets and its data directory. */
export class Host {
  readonly machine: Machine

  constructor(machine: Machine) {
    this.machine = machine
  }

  /** The variables of the settings file. */
  get stored(): Variables {
    return parseSettings(this.readFile(settingsFileName))
  }

  /** The variables that the node gets: `stored`, and the defaults of deploy/systemd/souk.service. */
  get settings(): Variables {
    return this.#withDefaults(this.stored)
  }

  get dataDirectory(): string {
    return this.settings['SOUK_DATA'] as string
  }

  get url(): string {
    return toLocalUrl(this.settings)
  }

  /** The host's name, as a valid name of a node. */
  get defaultName(): string {
    return this.machine.hostName.replace(/^[\W_]+|[^\w.-]/g, '').slice(0, nameLengthMax) || 'host'
  }

  /**
   * The shell command that stops the service and renames the data directory. It is wrapped in backticks for
   * use in messages.
   */
  get moveDataCommand(): string {
    const move = `sudo mv ${this.dataDirectory} ${this.dataDirectory}.old-$(date +%s)`
    return `\`sudo systemctl stop souk && ${move}\``
  }

  /**
   * Returns the cluster id stored in the data directory, or null if there is none.
   * @throws StorageError
   */
  readClusterId(): string | null {
    return peekClusterId(this.dataDirectory)
  }

  /** Returns the text of a file in /etc/souk, or null if it is missing. */
  readFile(name: string): string | null {
    return readIfPresent(join(this.machine.configDirectory, name))
  }

  /**
   * Returns the current values of the named settings as `Changes`. Applying them later restores those
   * settings.
   */
  read(names: readonly string[]): Changes {
    const { settings } = this
    const values = Object.fromEntries(names.map((name) => [name, settings[name] ?? '']))
    return mapFiles(values, (path) => readIfPresent(path) || '\n')
  }

  /** Reads all files in /etc/souk, and returns a function that restores the directory to this state. */
  snapshot(): () => Promise<void> {
    const toPath = (name: string): string => join(this.machine.configDirectory, name)
    const readAll = (): Map<string, Buffer> => {
      const names = globSync('*', { cwd: this.machine.configDirectory })
      const files = names.filter((name) => statSync(toPath(name), { throwIfNoEntry: false })?.isFile())
      return new Map(files.map((name) => [name, readFileSync(toPath(name))]))
    }
    const before = readAll()
    const isLast = (name: string): number => Number(name === settingsFileName)
    return async () => {
      const now = readAll()
      for (const [name, content] of [...before].sort(ascending(([name]) => isLast(name))))
        if (!now.get(name)?.equals(content)) await this.writeFile(name, content)
      for (const name of now.keys()) if (!before.has(name)) rmSync(toPath(name))
    }
  }

  /**
   * Returns the flags that the node would have after the changes. New files are in a temporary directory
   * until the result is disposed of.
   * @throws UsageError if the node would not start.
   */
  preview(changes: Changes): { readonly flags: NodeFlags; readonly settings: Variables } & Disposable {
    const directory = mkdtempDisposableSync(join(tmpdir(), 'souk-'))
    try {
      const staged = mapFiles(changes, (content, name) => {
        writeFileSync(join(directory.path, name), content)
        return join(directory.path, name)
      })
      const settings = this.#withDefaults(
        parseSettings(editSettings(this.readFile(settingsFileName), staged)),
      )
      // Pass a placeholder as the machine's host name. It only stands in for the host's address, which the
      // preflight checks may not have determined yet.
      const flags = parseFlags([], settings, 'host')
      if (changes['SOUK_EXTENSION']) for (const file of flags.extensionFiles) this.#checkExtension(file)
      readReloadableConfig(flags)
      trustAuthorities(readIfPresent(settings['NODE_EXTRA_CA_CERTS'] ?? '') ?? '')
      if (changes['SOUK_HTTP'] === '' && flags.https !== null)
        throw new Error(
          '--http: the default is public and unencrypted; give an address, such as 127.0.0.1:8080',
        )
      return { flags, settings, [Symbol.dispose]: () => directory.remove() }
    } catch (error) {
      directory.remove()
      throw new UsageError(getErrorMessage(error).replaceAll(`${directory.path}/`, ''), { cause: error })
    }
  }

  /**
   * Requires an extension's file to exist below /etc/souk/extensions, where only root can write. Another host
   * can send the `--extension` setting, and must not be able to make this host load a file that the
   * unprivileged service has written.
   */
  #checkExtension(file: string): void {
    const directory = join(this.machine.configDirectory, 'extensions')
    if (!normalize(file).startsWith(`${directory}/`))
      throw new Error(`--extension ${file}: copy it into ${directory}/ on every host, and give its full path`)
    if (!existsSync(file))
      throw new Error(`--extension ${file}: this host lacks the file; copy it here first`)
  }

  /** Stores the changes, and deletes the files of the settings that they remove. */
  async save(changes: Changes): Promise<void> {
    await this.write(changes)
    this.deleteFiles(changes)
  }

  /**
   * Deletes the files, such as secrets, that belonged to settings which `changes` removed. Call it after
   * `write`.
   */
  deleteFiles(changes: Changes): void {
    const { settings, machine } = this
    for (const variable of Object.keys(
      Object.fromEntries(Object.entries(changes).filter(([name]) => !(name in settings))),
    )) {
      const name = toFileName(variable)
      if (name !== null) rmSync(join(machine.configDirectory, name), { force: true })
    }
  }

  /**
   * Stores the changes without deleting any file. It writes the settings file last, so that after an
   * interruption the settings never name a missing file.
   */
  async write(changes: Changes): Promise<void> {
    const { configDirectory } = this.machine
    const files = new Map<string, string>()
    const saved = mapFiles(changes, (content, name) => {
      files.set(name, content)
      return join(configDirectory, name)
    })
    for (const [name, content] of files) await this.writeFile(name, content)
    const text = editSettings(this.readFile(settingsFileName), saved)
    await this.writeFile(
      settingsFileName,
      editSettings(text, await this.#saveRecoveryFile(parseSettings(text))),
    )
    const { settings } = this
    if (settings['SOUK_BACKUP_TO']?.startsWith(backupDirectory) && !existsSync(backupDirectory)) {
      mkdirSync(backupDirectory, { recursive: true, mode: 0o700 })
      chownSync(backupDirectory, this.machine.owner.uid, this.machine.owner.gid)
    }
  }

  /**
   * Writes the recovery file for these settings, if they have a backup key. Returns the setting that names
   * it.
   */
  async #saveRecoveryFile(stored: Variables): Promise<Variables> {
    if (stored['SOUK_BACKUP_KEY_FILE'] === undefined) return { SOUK_RECOVERY_FILE: '' }
    const shared = toPortable(this.#withDefaults(stored))
    const name = toFileName('SOUK_RECOVERY_FILE')!
    // Pass `stored` as the environment, because the settings file may hold the bucket's credentials as
    // `AWS_*` variables.
    await this.writeFile(name, formatRecoveryFile(toChanges(shared, stored)))
    return { SOUK_RECOVERY_FILE: join(this.machine.configDirectory, name) }
  }

  /** Writes a file in /etc/souk atomically. The service can read it, and only root can change it. */
  async writeFile(name: string, content: string | Buffer): Promise<void> {
    if (this.readFile(name) === content) return
    const { configDirectory, owner } = this.machine
    makeReadableDirectory(configDirectory)
    const path = join(configDirectory, name)
    await writeAtomically(path, `${path}.${process.pid}.part`, async (file) => {
      await file.writeFile(content)
      await file.chown(-1, owner.gid)
      await file.chmod(0o640)
    })
  }

  /**
   * Returns changes that remove all shared settings (those that every host of a shop has in common), so that
   * another shop's settings can replace them.
   */
  clearShared(): Changes {
    return Object.fromEntries(
      Object.keys(Object.fromEntries(Object.entries(this.stored).filter(([name]) => isShared(name)))).map(
        (key) => [key, ''],
      ),
    )
  }

  #withDefaults(stored: Variables): Variables {
    const { configDirectory, configureSocket, dataDirectory } = this.machine
    return {
      SOUK_DATA: dataDirectory,
      SOUK_HTTP: '[::]:8080',
      SOUK_P2P: '[::]:9080',
      SOUK_SECRET_FILE: join(configDirectory, 'cluster-secret'),
      SOUK_ADMIN_TOKEN_FILE: join(configDirectory, 'admin-token'),
      SOUK_CONFIGURE_SOCKET: configureSocket,
      ...stored,
    }
  }
}
