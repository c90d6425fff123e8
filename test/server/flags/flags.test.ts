import { describe, expect, test } from 'vitest'
import { UsageError, environmentName } from '#server/flags/command-line.ts'
import { parseFlags } from '#server/flags/flags.ts'

const needed = [
  '--name=n1',
  '--data=/tmp/x',
  '--http=127.0.0.1:8081',
  '--p2p=127.0.0.1:9081',
  '--secret-file=s',
  '--admin-token-file=a',
]

const run = (args: readonly string[], environment: Record<string, string> = {}, hostName = 'localhost') =>
  parseFlags(args, environment, hostName)

describe('flags', () => {
  test('omitted flags get their default values', () => {
    const { nodeConfig, http } = run([...needed, '--expect=3'])
    expect(http).toEqual({ host: '127.0.0.1', port: 8081 })
    expect(nodeConfig).toMatchObject({
      expect: 3,
      eligible: true,
      nodeUrl: 'http://127.0.0.1:8081',
      p2p: '127.0.0.1:9081',
      serverSetSize: 3,
      cartAcks: 2,
      cartSyncIntervalMs: 2_000,
      orderWaitMs: 5_000,
      heartbeatMs: 200,
      electionTimeoutMinMs: 600,
      electionTimeoutMaxMs: 1_000,
      currency: null,
    })
  })

  test('every flag can come from the environment, and the command line wins', () => {
    const { nodeConfig } = run([...needed, '--cart-acks=3', '--join=a:1,b:2'], {
      SOUK_CART_ACKS: '1',
      SOUK_ORDER_WAIT: '250ms',
      SOUK_NOT_ELIGIBLE: '1',
    })
    expect(nodeConfig).toMatchObject({ cartAcks: 3, orderWaitMs: 250, eligible: false, join: ['a:1', 'b:2'] })
    expect(environmentName('server-set-size')).toBe('SOUK_SERVER_SET_SIZE')
  })

  test('--admin-http determines the node URL', () => {
    const { http, adminHttp, nodeConfig } = run([...needed, '--admin-http=10.0.0.1:9090'])
    expect(http.port).toBe(8081)
    expect(adminHttp).toEqual({ host: '10.0.0.1', port: 9090 })
    expect(nodeConfig.nodeUrl).toBe('http://10.0.0.1:9090')
  })

  test('links in emails use the storefront address, not the admin address', () => {
    const operators = [...needed, '--admin-http=10.0.0.1:9090', '--node-url=http://n1.internal:9090']
    expect(run(operators).shopUrl).toBe('http://127.0.0.1:8081')
    expect(run([...operators, '--http=0.0.0.0:80', '--p2p=n1.example:9081']).shopUrl).toBe(
      'http://n1.example:80',
    )
    expect(run([...operators, '--shop=127.0.0.1:8080']).shopUrl).toBe('http://127.0.0.1:8080')
    expect(run([...operators, '--public-url=https://shop.example']).shopUrl).toBe('https://shop.example')
  })

  test('lists accept commas or repeated flags, and origins are normalized', () => {
    const sites = [
      '--cors-origin=https://Store.example:443/',
      '--cors-origin=http://localhost:5173,https://b.example',
    ]
    expect(run([...needed, ...sites]).corsOrigins).toEqual([
      'https://store.example',
      'http://localhost:5173',
      'https://b.example',
    ])
    expect(run(needed).corsOrigins).toEqual([])
  })

  test('boolean environment variables are parsed strictly', () => {
    expect(run(needed, { SOUK_NOT_ELIGIBLE: 'true' }).nodeConfig.eligible).toBe(false)
    expect(run(needed, { SOUK_NOT_ELIGIBLE: '0' }).nodeConfig.eligible).toBe(true)
    expect(() => run(needed, { SOUK_NOT_ELIGIBLE: 'maybe' })).toThrow(
      'SOUK_NOT_ELIGIBLE: must be 1 or true for on, or 0 or false for off',
    )
  })

  test.each([
    [['--name=n1'], '--data DIR is missing'],
    [[...needed, '--backup-every=1h'], '--backup-every has no effect'],
    [[...needed, '--backup-to=https://s3.example/bucket'], 's3://BUCKET/PREFIX'],
    [[...needed, '--backup-to=s3://bucket/a+b'], 's3://BUCKET/PREFIX'],
    [[...needed, '--backup-to=s3://bucket/../other'], 's3://BUCKET/PREFIX'],
    [[...needed, '--s3-endpoint=https://id:key@s3.example'], 'without credentials'],
    [[...needed, '--name=bad name'], '--name'],
    [[...needed, '--http=8081'], '--http: must have the form HOST:PORT'],
    [[...needed, '--http=127.0.0.1:99999'], '--http'],
    [[...needed, '--join=nowhere'], '--join: nowhere is not HOST:PORT'],
    [
      [...needed, '--p2p=0.0.0.0:9080'],
      "--p2p: other hosts can't connect to 0.0.0.0:9080; give --p2p-public HOST:PORT",
    ],
    [[...needed, '--p2p=127.0.0.1:0'], 'give --p2p-public'],
    [[...needed, '--cors-origin=*'], '--cors-origin: a URL such as https://shop.example'],
    [[...needed, '--cors-origin=https://a.example/shop'], '--cors-origin: a URL'],
    [[...needed, '--zone=two words'], '--zone: letters, digits'],
    [[...needed, '--p2p-public=0.0.0.0:9080'], "--p2p-public: other hosts can't connect to 0.0.0.0:9080"],
    [[...needed, '--p2p-public=a.example:0'], "--p2p-public: other hosts can't connect to a.example:0"],
    [
      [...needed, '--http=127.0.0.1:0'],
      "--http: other hosts can't connect to http://127.0.0.1:0; give --node-url URL",
    ],
    [
      [...needed, '--http=0.0.0.0:0'],
      "--http: other hosts can't connect to http://127.0.0.1:0; give --node-url URL",
    ],
    [[...needed, '--node-url=https://[::]'], '--node-url: an address that others can connect to'],
    [[...needed, '--public-url=https://0.0.0.0'], '--public-url: an address that others can connect to'],
    [
      [...needed, '--public-url=https://shop.example/souk'],
      '--public-url: a URL such as https://shop.example',
    ],
    [[...needed, '--join=a.example:9080,0.0.0.0:9080'], "--join: other hosts can't connect to 0.0.0.0:9080"],
    [[...needed, '--idle-after=soon'], '--idle-after: a duration'],
    [[...needed, '--cart-acks=4'], '--cart-acks: a whole number from 1 to 3'],
    [[...needed, '--currency=usd'], '--currency'],
    [[...needed, '--backup-keep=3'], '--backup-keep has no effect'],
    [[...needed, '--heartbeat=400ms'], 'at least three heartbeats'],
    [[...needed, '--election-timeout-max=400ms'], 'must not be shorter'],
    [[...needed, '--unknown'], '--unknown'],
    [[...needed, 'positional'], 'positional'],
  ])('%j is refused with a clear message', (args, message) => {
    expect(() => run(args)).toThrow(UsageError)
    expect(() => run(args)).toThrow(message)
  })

  test.each([
    ['0.0.0.0:9080', '', 'a:9080'],
    ['[::]:9080', 'b.example:9081,a.example:9081', 'a.example:9081'],
    ['0:9080', 'ab:9080,a:9082', 'a:9082'],
    ['10.0.0.1:9080', 'a:9081', '10.0.0.1:9080'],
  ])('a host named "a" with --p2p=%s and --join=%s announces the address %s', (p2p, join, address) => {
    const flags = needed.filter((flag) => !/^--(name|p2p)/.test(flag))
    const { nodeConfig } = run([...flags, `--p2p=${p2p}`, `--join=${join}`], {}, 'a')
    expect(nodeConfig.node).toBe('a')
    expect(nodeConfig.p2p).toEqual(address)
  })

  test('a wildcard address is allowed when a public address is given', () => {
    const open = ['--p2p=0.0.0.0:9080', '--http=[::]:8080', '--p2p-public=a.example:9080']
    const { nodeConfig, p2pListen, http } = run([...needed, ...open])
    expect(nodeConfig).toMatchObject({ p2p: 'a.example:9080', nodeUrl: 'http://a.example:8080' })
    expect(p2pListen).toBe('0.0.0.0:9080')
    expect(http.host).toBe('::')
  })

  test.each([
    [['--http=0.0.0.0:8080', '--p2p=[fd00::1]:9080'], 'http://[fd00::1]:8080'],
    [['--http=0:8080'], 'http://127.0.0.1:8080'],
    [['--http=a.example:8080'], 'http://a.example:8080'],
    [['--http=0.0.0.0:8080', '--node-url=https://a.example/'], 'https://a.example'],
  ])('with the flags %j, the node’s URL is %s', (args, url) => {
    expect(run([...needed, ...args]).nodeConfig.nodeUrl).toBe(url)
  })

  test('the public URL is separate from the node URL', () => {
    expect(run(needed).publicUrl).toBeNull()
    const { publicUrl, nodeConfig } = run([...needed, '--public-url=https://shop.example/'])
    expect(publicUrl).toBe('https://shop.example')
    expect(nodeConfig.nodeUrl).toBe('http://127.0.0.1:8081')
  })

  test('--admin-url must have a host name of its own, which is added to the names that get a certificate', () => {
    const https = ['--https=[::]:443', '--http-redirect=[::]:80', '--alias=old.example']
    const parse = (url: string) =>
      run([...needed, ...https, '--public-url=https://www.shop.example', `--admin-url=${url}`])
    expect(parse('https://admin.shop.example').https).toMatchObject({
      aliases: ['old.example'],
      otherNames: ['old.example', 'admin.shop.example'],
    })
    for (const host of ['www.shop.example:8443', 'shop.example', 'old.example', '192.0.2.1'])
      expect(() => parse(`https://${host}`)).toThrow('--admin-url: ')
    expect(() => parse('http://admin.shop.example')).toThrow('--admin-url: ')
  })

  test('an internationalized --public-url is converted to ASCII, as Stripe, sitemaps and HTTP headers require', () => {
    const urls = ['--public-url=https://Müller.example']
    expect(run([...needed, ...urls])).toMatchObject({
      publicUrl: 'https://xn--mller-kva.example',
    })
  })
})
