import { readFileSync } from 'node:fs'

/**
 * The files that may hold the machine's UUID. Only root can read the first, so the package's systemd service
 * copies it to the second.
 */
const uuidFiles = ['/sys/class/dmi/id/product_uuid', '/run/souk-product-uuid']

/**
 * Returns the UUID that the firmware or the hypervisor gives this machine (SMBIOS, section 7.2.1), or null if
 * it can't be read. Unlike `/etc/machine-id`, the UUID is not on the disk, so a clone gets another one.
 */
export function readMachineId(files = uuidFiles): string | null {
  for (const file of files)
    try {
      // Convert to lower case, because Linux printed the UUID in upper case before version 4.17.
      return readFileSync(file, 'utf8').trim().toLowerCase() || null
    } catch {
      // The file is missing or forbidden, as in most containers. Try the next one.
    }
  return null
}
