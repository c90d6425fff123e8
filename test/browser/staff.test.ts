/** From the admin token to a dismissed packer, with Chromium's virtual authenticator. */

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { adminToken } from '#test/fixtures/shop.ts'
import { password } from '#test/http/staff.ts'
import { visitedShop } from './visited-shop.ts'

async function addAuthenticator(page: Page): Promise<void> {
  const session = await page.context().newCDPSession(page)
  await session.send('WebAuthn.enable')
  const abilities = { hasResidentKey: true, hasUserVerification: true, isUserVerified: true }
  await session.send('WebAuthn.addVirtualAuthenticator', {
    options: { protocol: 'ctap2', transport: 'internal', ...abilities },
  })
}

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click()

describe('staff', () => {
  const shop = visitedShop(async () => {})

  test('an owner can require passkeys, invite a packer who must then add one, and remove the packer, which ends their session', async () => {
    const admin = `${shop.url.replace('127.0.0.1', 'localhost')}/admin`
    const { page, errors } = await shop.visit()
    await addAuthenticator(page)
    await page.goto(admin)
    await page.getByLabel('Admin token or API key').fill(adminToken)
    await press(page, 'Log in')
    await page.getByRole('link', { name: 'Create your owner account' }).click()
    await page.getByLabel('Name').fill('Ada')
    await page.getByLabel('Email address').fill('ada@example.org')
    await page.getByLabel('New password').fill(password)
    await press(page, 'Create account')
    await page.getByRole('navigation').getByRole('link', { name: 'Ada' }).click()
    await page.getByLabel('Name of the new passkey').fill('Laptop')
    await press(page, 'Add a passkey')
    await page.getByText('Profile saved.').waitFor()

    for (const button of ['Log in with a passkey', 'Use your passkey']) {
      await press(page, 'Log out')
      await page.waitForURL(/:\d+\/$/)
      await page.goto(`${admin}/staff`)
      if (button === 'Use your passkey') {
        await page.getByLabel('Email address').fill('ada@example.org')
        await page.getByLabel('Password').fill(password)
        await press(page, 'Log in')
      }
      await press(page, button)
      await page.waitForURL(`${admin}/staff`)
    }

    await press(page, 'Require passkeys')
    await press(page, 'Invite staff')
    await page.getByLabel('Name').fill('Pat')
    await page.getByLabel('Email address').fill('pat@example.org')
    await press(page, 'Create invitation')
    const { page: packer } = await shop.visit({ locale: 'de-DE', viewport: { width: 390, height: 800 } })
    await addAuthenticator(packer)
    await packer.goto(await page.getByLabel('Invitation link').inputValue())
    await packer.getByLabel('Neues Passwort').fill(password)
    await press(packer, 'Speichern und anmelden')
    await packer.getByText('Dieser Shop verlangt einen Passkey.').waitFor()
    await packer.getByLabel('Name des neuen Passkeys').fill('Handy')
    await press(packer, 'Passkey hinzufügen')
    await packer.getByText('Profil gespeichert.').waitFor()
    await packer.goto(admin)
    expect(packer.url()).toContain('/admin/orders')

    await page.goto(`${admin}/staff`)
    await page.getByRole('link', { name: 'Pat' }).click()
    await page.getByText('Remove staff member', { exact: true }).click()
    await press(page, 'Yes, remove staff member')
    await page.getByText('Staff updated.').waitFor()
    await packer.reload()
    await packer.getByText('Ihre Sitzung ist beendet.').waitFor()
    expect(errors).toEqual([])

    await page.goto('/admin/login')
    await page.getByText('Passkeys don’t work at an IP address').waitFor()
    expect(await page.getByRole('button', { name: 'Log in with a passkey' }).count()).toBe(0)
  })
})
