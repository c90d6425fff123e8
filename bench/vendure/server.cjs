// A Vendure shop for the benchmark. It is copied next to Vendure's packages, and reads `products.csv` there.
// Arguments: `populate` or `serve`, the port, and the URL of an SMTP server.

const { bootstrap, dummyPaymentHandler, DefaultLogger, JobQueueService, LogLevel } = require('@vendure/core')
const { populate } = require('@vendure/core/cli')

const [command, port, smtpUrl] = process.argv.slice(2)

/** Sends Vendure's own confirmation of an order, through a pool of connections as Souk does. */
function createEmailPlugin() {
  const { EmailPlugin, FileBasedTemplateLoader, orderConfirmationHandler } = require('@vendure/email-plugin')
  const url = new URL(smtpUrl)
  return EmailPlugin.init({
    handlers: [orderConfirmationHandler],
    templateLoader: new FileBasedTemplateLoader('node_modules/@vendure/email-plugin/templates'),
    globalTemplateVars: { fromAddress: 'shop@example.org' },
    transport: {
      type: 'smtp',
      pool: true,
      host: url.hostname,
      port: Number(url.port),
      auth: { user: url.username, pass: url.password },
      // The server is on this machine, and has a self-signed certificate.
      tls: { rejectUnauthorized: false },
    },
  })
}

const config = {
  apiOptions: { hostname: '127.0.0.1', port: Number(port) },
  authOptions: {
    tokenMethod: 'bearer',
    superadminCredentials: { identifier: 'admin', password: process.env.ADMIN_PASSWORD },
  },
  dbConnectionOptions: {
    type: 'better-sqlite3',
    database: 'vendure.sqlite',
    synchronize: command === 'populate',
    // As in Souk: a write-ahead log, and an fsync before a write is acknowledged.
    enableWAL: true,
    prepareDatabase: (database) =>
      database.pragma(`synchronous = ${command === 'populate' ? 'OFF' : 'FULL'}`),
  },
  paymentOptions: { paymentMethodHandlers: [dummyPaymentHandler] },
  plugins: command === 'serve' ? [createEmailPlugin()] : [],
  logger: new DefaultLogger({ level: LogLevel.Error }),
}
const initialData = {
  defaultLanguage: 'en',
  defaultZone: 'Americas',
  countries: [{ name: 'United States', code: 'US', zone: 'Americas' }],
  taxRates: [{ name: 'Standard', percentage: 8 }],
  shippingMethods: [{ name: 'Ground', price: 595 }],
  paymentMethods: [
    {
      name: 'Invoice',
      handler: { code: dummyPaymentHandler.code, arguments: [{ name: 'automaticSettle', value: 'false' }] },
    },
  ],
  collections: [],
}

async function serve() {
  const app = await bootstrap(config)
  // Closing an idle connection could race with the next request on it.
  app.getHttpServer().keepAliveTimeout = 0
  await app.get(JobQueueService).start()
}

if (command === 'populate')
  void populate(() => bootstrap(config), initialData, 'products.csv').then(() => process.exit(0))
else void serve()
// The benchmark holds the other end, so this process never outlives it.
process.stdin.on('end', () => process.exit(0)).resume()
