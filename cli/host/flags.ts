import { z } from 'zod'
import { waitFlag } from '#cli/client.ts'
import type { FlagTable, FlagValues, Variables } from '#server/flags/command-line.ts'
import { nodeFlags } from '#server/flags/flags.ts'

/**
 * The names of the preflight checks, which run before a host is changed. `--skip-checks` takes these names.
 */
export const checkNames = ['ports', 'dns', 'clock', 'peers', 'acme', 'backup', 'payments'] as const
/** The name of a preflight check. */
export type CheckName = (typeof checkNames)[number]

/** The flags of `init`, `join` and `configure` that are not settings of the node. */
export const hostFlags = {
  'skip-checks': {
    value: 'CHECK[,…]',
    help: `proceed although these checks fail: ${checkNames.join(', ')}`,
    schema: z
      .string()
      .transform((text) => text.split(','))
      .pipe(z.array(z.enum(checkNames, checkNames.join(', ')))),
    typed: true,
  },
  wait: { ...waitFlag('wait up to TIME until the node serves and has all data'), typed: true },
  yes: { help: 'proceed even if a restart interrupts the shop, or a restore loses orders', typed: true },
  json: { help: 'print JSON', typed: true },
} as const satisfies FlagTable

/**
 * The arguments of a host command (`init`, `join` or `configure`). `variables` are the node settings that the
 * operator gave.
 */
export type HostCall<Flags = unknown> = {
  readonly flags: Omit<FlagValues<typeof hostFlags>, 'json'> & Flags
  readonly variables: Variables
}

/**
 * The flags of `souk start` as `init`, `join` and `configure` accept them. All are optional, and flags that
 * these commands set themselves are left out. The commands read the values from `HostCall.variables`.
 */
export const settingFlags: object = Object.fromEntries(
  Object.entries(nodeFlags)
    .filter(([name]) => !['data', 'expect', 'shop', 'recovery-file', 'configure-socket'].includes(name))
    .map(([name, flag]) => [name, { ...flag, required: false }]),
)
