import { isIP } from 'node:net'
import { domainToASCII } from 'node:url'
import { z } from 'zod'
import { aliasesMax } from '#node/ops/certificates/state.ts'
import { UsageError, type FlagTable, type FlagValues } from './command-line.ts'
import { commaSeparated, hostPort, splitHostPort } from './flag-values.ts'

const letsEncryptUrl = 'https://acme-v02.api.letsencrypt.org/directory'

const fixedPort = hostPort.refine((text) => splitHostPort(text).port !== 0, 'a port other than 0')

const expectedName = 'a name such as shop.example, without https:// or a port'

/** Validates a domain name, and converts it to ASCII (Punycode). */
export const domainName = z
  .string()
  .regex(/^[^/:?#\\]+$/, expectedName)
  .transform((text) => domainToASCII(text.replace(/\.$/, '')))
  .pipe(
    z
      .string()
      .max(253, expectedName)
      .regex(/^([a-z0-9-]{1,63}\.)+[a-z][a-z0-9-]{0,62}$/, expectedName),
  )

/** The flags with which a node serves the Internet without a proxy. */
export const httpsFlags = {
  https: {
    value: 'HOST:PORT',
    help:
      'public HTTPS address for the domain of --public-url, usually [::]:443; ' +
      'it is closed while this node can’t serve',
    schema: fixedPort,
  },
  'http-redirect': {
    value: 'HOST:PORT',
    help: 'public HTTP address, usually [::]:80, which answers ACME challenges and redirects to --public-url',
    schema: fixedPort,
  },
  alias: {
    value: 'NAME[,…]',
    help:
      'other names of the shop, such as that with www, which get ' +
      'certificates and redirect to --public-url',
    schema: commaSeparated.pipe(z.array(domainName).max(aliasesMax, `at most ${aliasesMax} names`)),
  },
  'dns-zone': {
    value: 'NAME',
    help:
      'name that is delegated to the hosts, such as nodes.shop.example; ' +
      'they answer for it with the hosts that serve',
    schema: domainName,
  },
  dns: {
    value: 'IP:PORT',
    help: 'address of the name server for --dns-zone (default: [::]:53, which leaves out loopback addresses)',
    schema: fixedPort.refine((text) => isIP(splitHostPort(text).host) !== 0, 'an IP address and a port'),
  },
  'acme-url': {
    value: 'URL',
    help: 'ACME directory of the certificate authority, whose terms you accept (default: Let’s Encrypt)',
    schema: z
      .string()
      .refine(
        (text) => /^https:\/\/[^\s@]{1,500}$/.test(text) && URL.canParse(text),
        `a URL such as ${letsEncryptUrl}`,
      ),
  },
  'acme-email': {
    value: 'ADDRESS',
    help: "contact address for the certificate authority; Let's Encrypt sends it no warnings",
    schema: z.email('an email address'),
  },
  'tls-cert-file': {
    value: 'FILE',
    help: 'your own certificate chain (PEM), instead of ACME; SIGHUP reloads it',
  },
  'tls-key-file': { value: 'FILE', help: 'private key (PEM) of --tls-cert-file' },
  'public-paths': {
    value: 'PATH[,…]',
    help: 'which of /cluster, /metrics and /docs need no login or API key at --https (default: none)',
    schema: commaSeparated.pipe(
      z.array(z.enum(['/cluster', '/metrics', '/docs'], '/cluster, /metrics or /docs, separated by commas')),
    ),
  },
} as const satisfies FlagTable

/** The validated HTTPS configuration of a node. */
export type HttpsConfig = NonNullable<ReturnType<typeof checkHttpsFlags>>

type Given = FlagValues<typeof httpsFlags> & {
  readonly [flag in 'publicUrl' | 'adminUrl' | 'adminHttp']: string | null
}

/**
 * Returns the HTTPS configuration, or null without `--https`.
 * @throws UsageError
 */
export function checkHttpsFlags(given: Given) {
  const { https, httpRedirect, acmeUrl, acmeEmail, tlsCertFile, tlsKeyFile, publicPaths, alias } = given
  const { dnsZone, dns } = given
  if (dnsZone !== null && https === null) throw new UsageError('--dns-zone has no effect without --https')
  if (https === null) {
    if ((httpRedirect ?? acmeUrl ?? acmeEmail ?? tlsCertFile ?? tlsKeyFile ?? publicPaths ?? alias) === null)
      return null
    throw new UsageError(
      '--http-redirect, --alias, --acme-*, --tls-* and --public-paths have no effect without --https',
    )
  }
  const url = URL.parse(given.publicUrl ?? '')
  if (url?.protocol !== 'https:')
    throw new UsageError('--https: give --public-url too, such as https://shop.example')
  if (https === httpRedirect) throw new UsageError('--https and --http-redirect: give different ports')
  const name = url.hostname.replace(/^\[|[\].]$/g, '')
  const aliases = [...new Set(alias)].filter((other) => other !== name)
  // The admin's host name needs a certificate only without --admin-http. With that flag, the HTTPS port
  // doesn't serve the admin.
  const admin = given.adminHttp === null ? URL.parse(given.adminUrl ?? '') : null
  return {
    name,
    aliases,
    /** The names besides `name` that need a certificate. */
    otherNames: admin === null ? aliases : [...aliases, domainName.parse(admin.hostname)],
    origin: url.origin,
    address: splitHostPort(https),
    redirect: httpRedirect === null ? null : splitHostPort(httpRedirect),
    dns: dnsZone === null ? null : { zone: dnsZone, address: splitHostPort(dns ?? '[::]:53') },
    publicPaths: publicPaths ?? [],
    files: checkSource(given, name),
    directoryUrl: acmeUrl ?? letsEncryptUrl,
    email: acmeEmail,
  }
}

/**
 * Returns the paths of the operator's own certificate and key, or null if certificates come from ACME.
 * @throws UsageError if the flags allow neither.
 */
function checkSource({ tlsCertFile, tlsKeyFile, acmeUrl, acmeEmail, httpRedirect }: Given, name: string) {
  if (tlsCertFile !== null && tlsKeyFile !== null) {
    if ((acmeUrl ?? acmeEmail) === null) return { chain: tlsCertFile, key: tlsKeyFile }
    throw new UsageError('--acme-url and --acme-email have no effect with --tls-cert-file')
  }
  if ((tlsCertFile ?? tlsKeyFile) !== null)
    throw new UsageError('--tls-cert-file and --tls-key-file: give both, or none')
  if (isIP(name) !== 0)
    throw new UsageError('--public-url: ACME needs a domain; for an IP address, give --tls-cert-file')
  if (httpRedirect === null)
    throw new UsageError('--https: give --http-redirect [::]:80 for ACME challenges, or --tls-cert-file')
  return null
}
