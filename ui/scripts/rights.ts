// Writes the right that each request of the API needs. The console doesn't send those that the user lacks it for.
import { readFileSync, writeFileSync } from 'node:fs'

type Paths = Record<string, Record<string, { 'x-right': string }>>

const { paths } = JSON.parse(readFileSync('../api/client/openapi.json', 'utf8')) as { paths: Paths }
const rights = Object.entries(paths)
  .flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, operation['x-right']]),
  )
  .filter(([, right]) => right?.includes(':')) // all users have "self" and "anyone"

writeFileSync('src/api/neededRights.json', `${JSON.stringify(Object.fromEntries(rights), null, 2)}\n`)
