// A Medusa shop for the benchmark. It is copied next to Medusa's packages.

const { defineConfig } = require('@medusajs/framework/utils')

const { PGHOST, PGPORT, ADMIN_PASSWORD } = process.env

module.exports = defineConfig({
  admin: { disable: true },
  projectConfig: {
    databaseUrl: `postgres://postgres@${PGHOST}:${PGPORT}/postgres?sslmode=disable`,
    databaseDriverOptions: { ssl: false, connection: { ssl: false } },
    http: {
      jwtSecret: ADMIN_PASSWORD,
      cookieSecret: ADMIN_PASSWORD,
      storeCors: '',
      adminCors: '',
      authCors: '',
    },
  },
})
