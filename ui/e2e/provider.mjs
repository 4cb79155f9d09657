// A provider of OpenID Connect for tests:
//   node e2e/provider.mjs ISSUER DIRECTORY REDIRECT_URI SECRET
// The directory has cert.pem, key.pem and users.json, which is read for each request.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { join } from 'node:path'
import Provider from 'oidc-provider'

const [issuer, directory, redirect, secret] = process.argv.slice(2)
const read = (name) => readFileSync(join(directory, name))

const provider = new Provider(issuer, {
  clients: [
    {
      client_id: 'bcm',
      client_secret: secret,
      redirect_uris: [redirect],
      grant_types: ['authorization_code', 'refresh_token'],
    },
  ],
  claims: { openid: ['sub'], profile: ['preferred_username', 'name'], groups: ['groups'] },
  rotateRefreshToken: true,
  findAccount: (_, sub) => {
    const user = JSON.parse(read('users.json'))?.[sub]
    return user && { accountId: sub, claims: () => ({ sub, ...user }) }
  },
})

const { hostname, port } = new URL(issuer)
createServer({ key: read('key.pem'), cert: read('cert.pem') }, provider.callback()).listen(port, hostname)
