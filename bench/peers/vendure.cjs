// A Vendure shop for the benchmark. It is copied next to Vendure's packages.
// Arguments: `populate`, `server` or `worker`, and for the last two the URL of an SMTP server.

const core = require('@vendure/core')
const { populate } = require('@vendure/core/cli')

const [role, smtpUrl] = process.argv.slice(2)
const { PORT, PGHOST, PGPORT, ADMIN_PASSWORD } = process.env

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
  apiOptions: { hostname: '127.0.0.1', port: Number(PORT) },
  authOptions: {
    tokenMethod: 'bearer',
    superadminCredentials: { identifier: 'admin', password: ADMIN_PASSWORD },
  },
  dbConnectionOptions: {
    type: 'postgres',
    host: PGHOST,
    port: Number(PGPORT),
    username: 'postgres',
    database: 'postgres',
    synchronize: role === 'populate',
  },
  paymentOptions: { paymentMethodHandlers: [core.dummyPaymentHandler] },
  plugins: [
    core.DefaultJobQueuePlugin.init({ useDatabaseForBuffer: true }),
    // Without the buffer, an import leaves a job for each variant, and those take minutes.
    core.DefaultSearchPlugin.init({ bufferUpdates: true, indexStockStatus: true }),
    ...(role === 'populate' ? [] : [createEmailPlugin()]),
  ],
  logger: new core.DefaultLogger({ level: core.LogLevel.Error }),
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
      handler: {
        code: core.dummyPaymentHandler.code,
        arguments: [{ name: 'automaticSettle', value: 'false' }],
      },
    },
  ],
  collections: [],
}

if (role === 'populate') void populate(() => core.bootstrap(config), initialData).then(() => process.exit(0))
// Closing an idle connection could race with the next request on it.
if (role === 'server') void core.bootstrap(config).then((app) => (app.getHttpServer().keepAliveTimeout = 0))
if (role === 'worker') void core.bootstrapWorker(config).then((worker) => worker.startJobQueue())
