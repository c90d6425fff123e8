import {
  chownSync,
  lchownSync,
  mkdirSync,
  mkdtempDisposableSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
  chmodSync,
  existsSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { readReloadableConfig, peekClusterId } from '../../node/main.ts'
import { writeAtomically } from '../../node/process/atomic-write.ts'
import { UsageError, type Variables } from '../../node/process/command-line.ts'
import { parseFlags, type NodeFlags } from '../../node/process/flags.ts'
import { filterVariables, mapFiles, toFileName } from '../../node/process/host-settings.ts'
import { getErrorMessage } from '../errors.ts'
import type { Machine } from './machine.ts'
import { editSettings, parseSettings, readIfPresent, settingsFileName, toLocalUrl } from './settings-file.ts'

/** The only directory besides its own that the service may write to. */
export const backupDirectory = '/var/backups/souk'

/** Changes to the settings, with each file's content in the place of its path. An empty value removes a setting. */
export type Changes = Variables

/** Returns the operator's flags as changes. The service has neither the operator's directory nor its environment. */
export function toChanges(variables: Variables, environment: NodeJS.ProcessEnv = process.env): Changes {
  const { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret } = environment
  const { SOUK_BACKUP_TO: backupTo, SOUK_THEME: theme } = variables
  return {
    ...(id && secret && backupTo?.startsWith('s3:') === true
      ? { SOUK_S3_CREDENTIALS_FILE: `aws_access_key_id = ${id}\naws_secret_access_key = ${secret}\n` }
      : {}),
    // An empty file must not count as a removed setting.
    ...mapFiles(variables, (path) => readFileSync(path, 'utf8') || '\n'),
    ...(theme ? { SOUK_THEME: resolve(theme) } : {}),
  }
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

  /** Returns the cluster of the data directory, or null if it has none. @throws StorageError */
  readClusterId(): string | null {
    return peekClusterId(this.dataDirectory)
  }

  /** Returns the text of a file in /etc/souk, or null if it is missing. */
  readFile(name: string): string | null {
    return readIfPresent(join(this.machine.configDirectory, name))
  }

  /**
   * Returns the flags that the node would have after the changes. New files are in a temporary directory until the
   * result is disposed of. @throws UsageError if the node would not start.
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
      // The checks may have yet to find the host's address, so the name that would stand in for it is arbitrary.
      const flags = parseFlags([], settings, 'host')
      readReloadableConfig(flags)
      return { flags, settings, [Symbol.dispose]: () => directory.remove() }
    } catch (error) {
      directory.remove()
      throw new UsageError(getErrorMessage(error).replaceAll(`${directory.path}/`, ''), { cause: error })
    }
  }

  /** Stores the changes. The settings file comes after the files that it names, so an interruption leaves it usable. */
  async save(changes: Changes): Promise<void> {
    const { configDirectory } = this.machine
    const files = new Map<string, string>()
    const saved = mapFiles(changes, (content, name) => {
      files.set(name, content)
      return join(configDirectory, name)
    })
    for (const [name, content] of files) await this.writeFile(name, content)
    await this.writeFile(settingsFileName, editSettings(this.readFile(settingsFileName), saved))
    const { settings } = this
    for (const variable of Object.keys(filterVariables(changes, (name) => !(name in settings)))) {
      const name = toFileName(variable)
      if (name !== null) rmSync(join(configDirectory, name), { force: true })
    }
    if (settings['SOUK_BACKUP_TO']?.startsWith(backupDirectory) === true && !existsSync(backupDirectory)) {
      mkdirSync(backupDirectory, { recursive: true, mode: 0o700 })
      chownSync(backupDirectory, this.machine.owner.uid, this.machine.owner.gid)
    }
  }

  /** Writes a file in /etc/souk atomically. The service can read it, and only root can change it. */
  async writeFile(name: string, content: string): Promise<void> {
    if (this.readFile(name) === content) return
    const { configDirectory, owner } = this.machine
    if (mkdirSync(configDirectory, { recursive: true }) !== undefined) chmodSync(configDirectory, 0o755)
    const path = join(configDirectory, name)
    await writeAtomically(path, `${path}.${process.pid}.part`, async (file) => {
      await file.writeFile(content)
      await file.chown(-1, owner.gid)
      await file.chmod(0o640)
    })
  }

  /** Gives the data directory to the service, after root has written to it. */
  handOverData(): void {
    const { uid, gid } = this.machine.owner
    const { dataDirectory } = this
    for (const entry of readdirSync(dataDirectory, { recursive: true, withFileTypes: true }))
      lchownSync(join(entry.parentPath, entry.name), uid, gid)
    chownSync(dataDirectory, uid, gid)
  }

  #withDefaults(stored: Variables): Variables {
    const { configDirectory, dataDirectory } = this.machine
    return {
      SOUK_DATA: dataDirectory,
      SOUK_HTTP: '[::]:8080',
      SOUK_P2P: '[::]:9080',
      SOUK_SECRET_FILE: join(configDirectory, 'cluster-secret'),
      SOUK_ADMIN_TOKEN_FILE: join(configDirectory, 'admin-token'),
      ...stored,
    }
  }
}
