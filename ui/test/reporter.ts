import type { SerializedError } from 'vitest'
import type { Reporter, TestCase, TestModule } from 'vitest/node'

const actions = { passed: 'pass', failed: 'fail', skipped: 'skip', pending: 'fail' }

/** Prints results in the format of `go test -json`, for the runner of `make test`. */
export default class EventReporter implements Reporter {
  onTestCaseResult(test: TestCase) {
    const { state, errors = [] } = test.result()

    print(test.module.relativeModuleId, test.fullName, actions[state], errors, test.diagnostic()?.duration)
  }

  onTestRunEnd(modules: readonly TestModule[], unhandled: readonly SerializedError[]) {
    for (const module of modules) {
      const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors())
      if (errors.length > 0) print(module.relativeModuleId, '(set-up)', 'fail', errors)
    }

    if (unhandled.length > 0) print('test', '(unhandled errors)', 'fail', unhandled)
  }
}

function print(file: string, name: string, action: string, errors: readonly SerializedError[], ms = 0) {
  const test = { Package: `ui/${file}`, Test: name }

  for (const { stack, message, diff } of errors) {
    console.log(JSON.stringify({ ...test, Action: 'output', Output: `${stack ?? message}\n${diff ?? ''}\n` }))
  }
  console.log(JSON.stringify({ ...test, Action: action, Elapsed: ms / 1000 }))
}
