import { UsageError } from '../../node/process/command-line.ts'
import type { CommandResult } from '../command.ts'
import { CliError } from '../errors.ts'
import type { HostCall } from './flags.ts'
import { toChanges, Host } from './host.ts'
import type { Machine } from './machine.ts'
import { Preflight } from './preflight.ts'
import { applySettings, toResult, type Outcome } from './service.ts'

/** Checks, saves and applies the given settings on a host that has a shop. @throws CliError or UsageError */
export async function reconfigure(host: Host, { flags, variables }: HostCall): Promise<Outcome> {
  const { stored } = host
  const changes = toChanges(variables)
  const isChanged = (pattern: RegExp): boolean =>
    Object.entries(changes).some(([name, value]) => pattern.test(name) && value !== (stored[name] ?? ''))
  if (isChanged(/^SOUK_(CURRENCY|NAME|CAPACITY|NOT_ELIGIBLE)$/))
    throw new UsageError(
      '--currency, --name, --capacity and --not-eligible apply only to a new shop or member',
    )
  {
    using preview = host.preview(changes)
    await using preflight = new Preflight(host.machine, preview.settings, flags.skipChecks)
    await preflight.holdPorts()
    // An outage of a service that is not being changed must not block the command.
    if (isChanged(/^SOUK_PUBLIC_URL$/)) await preflight.checkDomain()
    if (isChanged(/^SOUK_(ACME_URL|TLS_)/)) await preflight.checkAcme(preview.flags)
    if (isChanged(/^SOUK_(BACKUP_TO|S3_)/)) await preflight.checkBackups(preview.flags, { isNewShop: false })
    preflight.finish()
  }
  await host.save(changes)
  return await applySettings(host, flags)
}

/** Runs `souk configure`. */
export async function configure(machine: Machine, call: HostCall): Promise<CommandResult> {
  const host = new Host(machine)
  if (host.readClusterId() === null)
    throw new CliError('this host has no shop; run `souk init` or `souk join` first')
  const outcome = await reconfigure(host, call)
  const { node, members } = outcome.view
  const others = members.length > 1 ? ' Each host has its own, so give the others the same.' : ''
  return toResult(outcome, `${node} runs with these settings.${others}`)
}
