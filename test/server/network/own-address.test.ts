import { expect, test } from 'vitest'
import { parseFlags } from '#server/flags/flags.ts'
import { OwnAddress } from '#server/network/own-address.ts'
import { systemLogger } from '#server/runtime/system.ts'

type Network = { given: string; interfaces: string[]; domain?: string[]; natAddress?: string }

test.for<[string, Network, string]>([
  [
    'keeps its address if an interface still has it',
    { given: '10.0.0.1', interfaces: ['10.0.0.9/24', '10.0.0.1/24', 'fe80::1/64'], domain: ['10.0.0.9'] },
    '10.0.0.1',
  ],
  [
    'switches to its new address in the same subnet',
    { given: '10.0.0.1', interfaces: ['172.17.0.1/16', '10.0.0.9/24'] },
    '10.0.0.9',
  ],
  [
    'switches to its new address in another subnet if the shop’s domain points there',
    { given: '5.0.0.1', interfaces: ['6.0.0.1/24'], domain: ['7.0.0.1', '6.0.0.1'] },
    '6.0.0.1',
  ],
  [
    'switches to the domain’s address that reaches it through NAT',
    { given: '5.0.0.1', interfaces: ['10.0.0.1/24'], domain: ['7.0.0.1', '6.0.0.1'], natAddress: '6.0.0.1' },
    '6.0.0.1',
  ],
  [
    'keeps a public address that it can’t reach itself from behind NAT',
    { given: '5.0.0.1', interfaces: ['10.0.0.1/24'], domain: ['10.0.0.1'] },
    '5.0.0.1',
  ],
  [
    'keeps its private address while that network is down',
    { given: '10.0.0.1', interfaces: ['6.0.0.1/24'], domain: ['6.0.0.1'] },
    '10.0.0.1',
  ],
])(
  'when it checks which IP address to announce, a node %s',
  async ([, { given, interfaces, domain = [], natAddress }, expected]) => {
    const flags = parseFlags(
      [
        ...'--data d --secret-file s --admin-token-file t --http [::]:8080 --p2p [::]:9080'.split(' '),
        ...'--https [::]:443 --http-redirect [::]:80 --public-url https://shop.example'.split(' '),
        `--p2p-public=${given}:9080`,
      ],
      {},
      'a',
    )
    const address = new OwnAddress(flags, {
      listInterfaces: () => interfaces,
      resolve: async () => domain,
      leadsHere: async (one) => one === `${natAddress}:9080`,
    })
    await address.check(systemLogger({ level: 'error', base: {} }))
    expect(address.nodeConfig).toMatchObject({ p2p: `${expected}:9080`, nodeUrl: `http://${expected}:8080` })
  },
)
