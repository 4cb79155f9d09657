// Runs only the test of the first day, which takes the pictures of docs/start/first-day.md:
//   BCM_SHOTS=/tmp/shots node e2e/pictures.mjs && cp /tmp/shots/first-day-*.png ../docs/start/
import { firstDay } from './firstday.mjs'
import { launch } from './lib.mjs'
import { Report } from './report.mjs'

const report = new Report({ json: false })
const browser = await launch()
try {
  await firstDay(report, browser)
} finally {
  await browser.close()
}

process.exit(report.failed === 0 ? 0 : 1)
