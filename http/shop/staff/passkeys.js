// Runs the WebAuthn ceremony of each form that `passkeyForm` renders. The RP ID defaults to this page's host.

async function askForPasskey({ options, challengePath }) {
  const { challenge } = await (await fetch(challengePath)).json()
  const json = { ...options, challenge }
  return 'user' in options
    ? await navigator.credentials.create({
        publicKey: PublicKeyCredential.parseCreationOptionsFromJSON(json),
      })
    : await navigator.credentials.get({ publicKey: PublicKeyCredential.parseRequestOptionsFromJSON(json) })
}

async function submitWithPasskey(form, data) {
  try {
    form.elements.credential.value = JSON.stringify(await askForPasskey(data))
    form.submit()
  } catch {
    // Browsers don't say whether the person canceled or has no passkey.
    form.querySelector('[role=alert]').hidden = false
  }
}

for (const form of document.querySelectorAll('form[data-passkey]')) {
  const data = JSON.parse(form.dataset.passkey)
  if (!data.origins.includes(location.origin) || !globalThis.PublicKeyCredential?.parseRequestOptionsFromJSON)
    continue
  form.hidden = false
  form.nextElementSibling.hidden = true
  form.addEventListener('submit', (event) => {
    event.preventDefault()
    void submitWithPasskey(form, data)
  })
}
