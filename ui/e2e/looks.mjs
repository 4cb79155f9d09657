import { expect, thorough, Window } from './lib.mjs'

const addressesAndTitles = (links) =>
  links.evaluateAll((all) =>
    all.map((link) => [
      link.getAttribute('href'),
      [...link.childNodes].find((node) => node.nodeType === 3).textContent,
    ]),
  )

/** Returns the address and title of each page in the navigation, and of their tabs. */
async function pagesOf(browser, grid, manager) {
  const window = await Window.open(browser, manager.url, { small: false, dark: false })
  await window.login(grid.admin)
  const entries = await addressesAndTitles(window.page.locator('.rail-link'))
  const pages = new Map(entries)
  for (const [path, title] of entries) {
    await window.visit(path, title)
    for (const tab of await addressesAndTitles(window.page.locator('.page-tabs a'))) pages.set(...tab)
  }
  await window.context.close()
  expect(entries.length <= 14, `the navigation has ${entries.length} entries`)
  expect(pages.size > 20, `the navigation leads to only ${pages.size} pages`)
  const [{ client }] = (await grid.ask('GET', '/v1/backups?origin=cluster&limit=1')).items
  const servers = (await grid.ask('GET', '/v1/servers')).items.map(({ name }) => [`/servers/${name}`, name])
  return [...pages, ...servers, [`/clients/${client}`, client], ['/manual/daily', 'Daily questions']]
}

/** Checks every page in light and dark mode, on desktop and phone, for width, accessibility and errors. */
export async function looks(report, browser, grid, manager) {
  const pages = await pagesOf(browser, grid, manager)
  for (const small of [false, true]) {
    // The quick run has each size and each mode once.
    for (const dark of thorough ? [false, true] : [small]) {
      const kind = `${small ? 'phone' : 'desktop'}-${dark ? 'dark' : 'light'}`
      await report.check(`all pages fit and are accessible: ${kind.replace('-', ', ')}`, async () => {
        const window = await Window.open(browser, manager.url, { small, dark })
        await window.login(grid.admin)
        for (const [path, title] of pages) {
          await window.visit(path, title)
          await window.fits()
          await window.accessible()
          await window.picture(`${path.slice(1) || 'overview'}-${kind}`)
        }
        if (small) await phone(window)
        expect(window.errors.length === 0, window.errors.join('\n'))
        await window.context.close()
      })
    }
  }
  await zoom(report, browser, grid, manager, pages)
  await laptop(report, browser, grid, manager, pages)
}

/** Checks that lists fit into a window of 1024 px, and keep their essential columns. */
async function laptop(report, browser, grid, manager, pages) {
  const essential = { '/clients': 'Next step', '/alerts': 'Next step', '/backups': 'Started' }

  await report.check('all pages fit into a window of 1024 px', async () => {
    const window = await Window.open(browser, manager.url, { medium: true })
    await window.login(grid.admin)

    for (const [path, title] of pages) {
      await window.visit(path, title)
      await window.fits()
      await window.picture(`${path.slice(1) || 'overview'}-laptop`)

      const titles = await window.page.locator('.grid-head:not(.visually-hidden) .grid-title').allInnerTexts()
      expect(
        !essential[path] || titles.includes(essential[path]),
        `${title} has the columns ${titles}, want ${essential[path]}`,
      )
    }
    await window.context.close()
  })
}

/** Checks that every page can be used at 200 % zoom: nothing is cut off, and lists show rows. */
async function zoom(report, browser, grid, manager, pages) {
  await report.check('all pages can be used at 200 % zoom', async () => {
    const window = await Window.open(browser, manager.url, { zoomed: true })
    await window.login(grid.admin)
    for (const [path, title] of pages) {
      await window.visit(path, title)
      await window.fits()
      const tooLow = await window.page
        .locator('.grid')
        .evaluateAll((lists) => lists.some((list) => list.clientHeight < Math.min(200, list.lastChild.offsetHeight)))
      expect(!tooLow, `${title}: the list hides rows, and is less than 200 px high`)
      await window.picture(`${path.slice(1) || 'overview'}-zoom`)
    }
    await window.context.close()
  })
}

async function phone(window) {
  const { page } = window
  await window.go('/')
  await page.getByRole('heading', { name: 'Overview' }).waitFor()
  const [first] = await page.getByRole('heading', { level: 2 }).allInnerTexts()
  expect(first === 'Needs attention', `the overview begins with ${first}`)
  await page.getByRole('button', { name: 'Menu' }).click()
  await page.getByRole('dialog', { name: 'Navigation' }).getByRole('link', { name: 'Nodes' }).click()
  await page.getByRole('heading', { name: 'Nodes' }).waitFor()
  await page.getByLabel('Sort by').selectOption('-name')
  await page
    .locator('.grid-card')
    .first()
    .getByText(/^storage-/)
    .waitFor()
  await window.fits()
}
