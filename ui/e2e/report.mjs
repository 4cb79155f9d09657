/** Runs checks and counts their results. It prints a line for each, or events for the runner of `make test`. */
export class Report {
  passed = 0
  failed = 0

  constructor({ json = false } = {}) {
    this.print = json ? printEvents : printLine
  }

  async check(name, act) {
    const began = Date.now()
    const seconds = () => (Date.now() - began) / 1000

    this.print('run', name)
    try {
      await act()
    } catch (error) {
      this.fail(name, String(error.message ?? error), seconds())
      return false
    }

    this.passed++
    this.print('pass', name, seconds())
    return true
  }

  skip(name, reason) {
    this.print('skip', name, 0, reason)
  }

  fail(name, message, seconds = 0) {
    this.failed++
    this.print('fail', name, seconds, message)
  }
}

function printLine(action, name, seconds, message) {
  if (action === 'pass') console.log(`ok    ${name} (${seconds.toFixed(1)} s)`)
  if (action === 'skip') console.log(`skip  ${name}: ${message}`)
  if (action === 'fail') console.log(`FAIL  ${name}: ${message.split('\n').slice(0, 20).join('\n      ')}`)
}

/** Prints in the format of `go test -json`. */
function printEvents(action, name, seconds, message) {
  const test = { Package: 'ui/e2e', Test: name }

  if (message) console.log(JSON.stringify({ ...test, Action: 'output', Output: message }))
  console.log(JSON.stringify({ ...test, Action: action, Elapsed: seconds }))
}
