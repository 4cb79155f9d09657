// @vitest-environment jsdom
import { expect, it } from 'vitest'
import { pages } from '../src/app/pages'
import { addressOf, readPage } from '../src/features/manual/manual'

it.each(pages)('$title links to a section of the manual that exists', async ({ manual }) => {
  const [page = '', section] = manual.split('#')
  expect((await readPage(page))?.html).toContain(section ? `id="${section}"` : '<p>')
})

it.each([
  ['backups.md#tasks', '/manual/backups#tasks'],
  ['docs/start/install.md', '/manual/install'],
  ['../CHANGELOG.md', '/manual/changelog'],
  ['#history', '/manual/daily#history'],
  ['https://kopia.io', 'https://kopia.io'],
])('the link %s leads to %s', (link, want) => expect(addressOf(link, 'daily')).toBe(want))

it('all links that the README leads to have a target', async () => {
  const links = new Set(['readme'])
  const read = new Map<string, string | undefined>()

  for (const link of links) {
    const [page = '', section] = link.split('#')
    const html = read.get(page) ?? (await readPage(page))?.html
    read.set(page, html)

    expect(html?.includes(section ? `id="${section}"` : '<p>'), link).toBe(true)
    for (const [, next = ''] of html?.matchAll(/href="\/manual\/([^"]+)"/g) ?? []) links.add(next)
  }

  expect(read.size).toBeGreaterThan(50)
})
