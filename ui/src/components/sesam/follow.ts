import { notifyBusy, notifyError, notifySuccess, notifyWarning } from '../page/notify'

/** How often, and at what pause in ms, the console looks whether the servers have followed a change. */
const checks = 15
const pause = 1000

/** Calls look until it reports that the servers have followed, or until the time is up. */
export async function watchServers(look: () => Promise<boolean>) {
  const endMessage = notifyBusy('Waiting for the SEP sesam servers…')
  try {
    for (let check = 0; check < checks; check++) {
      await new Promise((resolve) => setTimeout(resolve, pause))
      if (await look()) return
    }
  } finally {
    endMessage()
  }
}

/** Reports a change of the grid, and then whether the SEP sesam servers that lag behind have made it too. */
export async function followServers(done: string, lagging: string[], stillLagging: () => Promise<string[]>) {
  notifySuccess(done)
  if (lagging.length === 0) return

  let left = lagging
  try {
    await watchServers(async () => {
      left = await stillLagging()
      return left.length === 0
    })
  } catch (thrown) {
    return notifyError('It is unknown whether the change is in effect on the servers', thrown)
  }

  if (left.length === 0) return notifySuccess('The change is in effect on the SEP sesam servers.')
  notifyWarning(`Not in effect on ${left.join(', ')}`, [`${done} The former access may still work there.`])
}
