/** Gives a process a fixed share of a core, with a control group of version 1 or 2. It needs root. */

import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

const periodUs = 50_000

/** Limits a running process to `share` of a core, until the result is disposed of. */
export function limitCpu(pid: number, share: number): Disposable {
  const isVersion1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us')
  const parent = isVersion1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup'
  const group = join(parent, `souk-bench-${pid}`)
  const quotaUs = Math.round(periodUs * share)
  const settings = isVersion1
    ? { 'cpu.cfs_period_us': periodUs, 'cpu.cfs_quota_us': quotaUs }
    : { 'cpu.max': `${quotaUs} ${periodUs}` }
  mkdirSync(group)
  for (const [name, value] of Object.entries({ ...settings, 'cgroup.procs': pid }))
    writeFileSync(join(group, name), String(value))
  return {
    [Symbol.dispose]() {
      // Only an empty group can be removed.
      writeFileSync(join(parent, 'cgroup.procs'), String(pid))
      rmdirSync(group)
    },
  }
}
