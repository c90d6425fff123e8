/** An empty Debian host: systemd in a container, with its own disk and a delayed link to the bridge. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '#test/fixtures/real-cluster.ts'
import { directory, readSetting, sh, startDaemon } from './shell.ts'

/** The address of everything that is not a host: the shopper, DNS, the certificate authority and S3. */
export const gateway = '10.77.0.1'
/** A round trip between two hosts crosses four links. */
const linkDelayMs = 10

/**
 * Returns a script that copies a disk. Programs and packages are large and never change in place, so they are
 * only linked. A file of a running host may vanish during the copy, which is no error.
 */
function copyDisk(from: string, to: string): string {
  return `cp -al ${from} ${to} || true
    rm -r ${to}/var ${to}/etc/souk
    cp -a ${from}/etc/souk ${to}/etc
    cp -a ${from}/var ${to} || true`
}

/** One host. Its user `admin` may run `sudo`. */
export class Host {
  readonly name: string
  address: string
  /** The hardware's UUID. */
  #machineId: string = crypto.randomUUID()
  readonly #cgroup: string

  constructor(name: string, index: number) {
    this.name = name
    this.address = `10.77.0.${11 + index}`
    this.#cgroup = join(readSetting('CGROUP'), name)
  }

  /** Creates the link. wirefilter delays it, because not every kernel has netem. */
  async connect(): Promise<void> {
    const { name } = this
    await sh(`
      ip netns add ${name}
      ip link add ${name}-bridge up type bridge
      ip link add ${name}-cable up master ${name}-bridge type veth peer name eth0 netns ${name}
      ip tuntap add ${name}-near mode tap
      ip tuntap add ${name}-far mode tap
      ip link set ${name}-near master ${name}-bridge up
      ip link set ${name}-far master internet up
      ip -n ${name} addr add ${this.address}/24 dev eth0
      ip -n ${name} link set eth0 up
      ip -n ${name} link set lo up
      # Otherwise failed ARP requests would report a lost host at once, which nothing does on the internet.
      ip neigh add ${this.address} dev internet \
        lladdr $(ip netns exec ${name} cat /sys/class/net/eth0/address)
      vde_switch --daemon --hub --tap ${name}-near --sock "$PWD/${name}.vde" >${name}-link.log 2>&1`)
    startDaemon(
      `${name}-link`,
      `sleep infinity | wirefilter -v "$PWD/${name}.vde:tap://${name}-far" -d ${linkDelayMs}`,
    )
  }

  /** Boots from a new disk, which trusts the certificates in `trusted/`, and has the files of `home/`. */
  async boot(): Promise<void> {
    const { name } = this
    await this.#mount()
    await sh(`
      cd ${name}.root
      echo ${name} >etc/hostname
      printf '127.0.0.1 localhost\\n127.0.1.1 ${name}\\n' >etc/hosts
      cp --remove-destination /etc/resolv.conf etc/
      systemd-id128 new >etc/machine-id
      echo 'admin ALL=(ALL) NOPASSWD: ALL' >etc/sudoers.d/admin
      # Pebble replaces Let's Encrypt without a change to the guide's commands.
      cp ../environment etc/
      echo 'Defaults env_file=/etc/environment' >>etc/sudoers.d/admin
      cp -R ../home/. etc/skel
      chroot . useradd --create-home --shell /bin/bash admin
      # As on real servers, the service's user can't enter the operator's working directory.
      chmod 700 home/admin
      cp -R ../trusted/. usr/local/share/ca-certificates
      TMPDIR=/tmp chroot . update-ca-certificates`)
    await this.powerOn()
  }

  /**
   * Saves its disk for `bootSnapshot`. A running host is frozen only for the data, or the watchdog would
   * fire.
   */
  async takeSnapshot(snapshot: string): Promise<void> {
    const freeze = (state: number): string => (existsSync(this.#cgroup) ? this.#toFreezeScript(state) : '')
    await sh(`
      rm -rf ${snapshot}.snapshot
      echo ${this.#machineId} >${snapshot}.machine
      ${freeze(1)}
      cp -a ${this.name}.disk/upper/var/lib/souk ${snapshot}.data
      ${freeze(0)}
      ${copyDisk(`${this.name}.disk/upper`, `${snapshot}.snapshot`)}
      rm -r ${snapshot}.snapshot/var/lib/souk
      mv ${snapshot}.data ${snapshot}.snapshot/var/lib/souk`)
  }

  #toFreezeScript(state: number): string {
    return `echo ${state} >${this.#cgroup}/cgroup.freeze
      until grep -q 'frozen ${state}' ${this.#cgroup}/cgroup.events; do sleep 0.01; done`
  }

  /** Stops or resumes all its processes, the watchdog too. The kernel still accepts connections. */
  async setFrozen(isFrozen: boolean): Promise<void> {
    await sh(this.#toFreezeScript(Number(isFrozen)))
  }

  /** Replaces the firewall. Each rule is in the syntax of nftables, and applies in both directions. */
  async setFirewall(...rules: string[]): Promise<void> {
    const chains = ['input', 'output'].map(
      (hook) =>
        `chain ${hook} { type filter hook ${hook} priority 0; ${hook[0]}ifname lo accept; ` +
        `${rules.map((rule) => `${rule}; `).join('')}}; `,
    )
    await sh(`ip netns exec ${this.name} nft "$1"`, `flush ruleset; table ip test { ${chains.join('')}}`)
  }

  /**
   * Boots a wiped host from a snapshot, which may be another host's. With `isSameMachine`, the host has the
   * UUID of the machine that the snapshot was taken of. `edit` is a script that changes the disk before the
   * boot.
   */
  async bootSnapshot(
    snapshot: string,
    { isSameMachine, edit = '' }: { isSameMachine: boolean; edit?: string },
  ) {
    const { name } = this
    this.#machineId = isSameMachine ? await sh(`cat ${snapshot}.machine`) : crypto.randomUUID()
    await sh(`
      mkdir ${name}.disk
      ${copyDisk(`${snapshot}.snapshot`, `${name}.disk/upper`)}
      cd ${name}.disk/upper
      ${edit}`)
    await this.#mount()
    await this.powerOn()
  }

  async #mount(): Promise<void> {
    const { name } = this
    await sh(`
      mkdir -p ${name}.disk/upper ${name}.disk/work ${name}.root
      mount -t overlay overlay ${name}.root \
        -o lowerdir=${readSetting('IMAGE')},upperdir=${name}.disk/upper,workdir=${name}.disk/work`)
  }

  /** Boots from the disk that it has. */
  async powerOn(): Promise<void> {
    const { name } = this
    // A container has no hardware of its own, so it gets the file to which the service would copy the UUID.
    await sh(`mkdir -p ${this.#cgroup}; echo ${this.#machineId} >${name}.uuid`)
    startDaemon(
      name,
      `echo $$ >${this.#cgroup}/cgroup.procs
      exec systemd-nspawn --boot --directory ${name}.root --machine ${name} \
        --register=no --keep-unit --console=passive --resolv-conf=off --link-journal=no \
        --bind-ro="$PWD/${name}.uuid:/run/souk-product-uuid" \
        --network-namespace-path=/run/netns/${name}`,
    )
    const init = `${this.#cgroup}/payload/init.scope/cgroup.procs`
    const enter = `#!/bin/sh
      exec nsenter --all --target "$(sort -n ${init} | head -1)" \
        runuser --login admin \${1:+--command "set -e; $*"}\n`
    writeFileSync(join(directory, name), enter, { mode: 0o755 })
    await until(
      `${name} has booted`,
      async () =>
        existsSync(init) &&
        /^(running|degraded)$/m.test(await sh(`./${name} systemctl is-system-running --wait || true`)),
    )
  }

  /**
   * Runs a script as `admin` in a login shell, and returns its output.
   * @throws If a command fails.
   */
  run(script: string): Promise<string> {
    return sh(`./${this.name} "$1"`, script)
  }

  /** Connects or disconnects the link at its far end, so that packets vanish without notice. */
  async setPlugged(isPlugged: boolean): Promise<void> {
    await sh(`ip link set ${this.name}-far ${isPlugged ? 'master internet' : 'nomaster'}`)
  }

  /** Gives it another IP address, as a provider may. */
  async move(address: string): Promise<void> {
    const { name } = this
    await sh(`
      ip -n ${name} addr del ${this.address}/24 dev eth0
      ip -n ${name} addr add ${address}/24 dev eth0
      ip neigh add ${address} dev internet lladdr $(ip netns exec ${name} cat /sys/class/net/eth0/address)`)
    this.address = address
  }

  /** Kills every process at once, unless the host is off already. */
  async powerOff(): Promise<void> {
    if (!existsSync(this.#cgroup)) return
    writeFileSync(`${this.#cgroup}/cgroup.kill`, '1')
    await until(`${this.name} is off`, () =>
      readFileSync(`${this.#cgroup}/cgroup.events`, 'utf8').includes('populated 0'),
    )
    await sh(`find ${this.#cgroup} -depth -type d -delete`)
  }

  /** Powers it off, and deletes the disk. */
  async wipe(): Promise<void> {
    await this.powerOff()
    await sh(`umount --lazy ${this.name}.root; rm -rf ${this.name}.disk`)
  }
}
