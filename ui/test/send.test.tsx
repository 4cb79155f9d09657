// @vitest-environment jsdom
import { act, renderHook } from '@testing-library/react'
import { expect, it } from 'vitest'
import { Problem } from '../src/api/problem'
import { useSend } from '../src/components/form/useSend'

it.each([
  ['a success', undefined, false],
  ['a refusal', new Problem(422, {}), false],
  ['a missing response', new Problem(0, {}), true],
])('after %s, a form repeats its request id only to retry', async (_, failure, isRetry) => {
  const { result } = renderHook(useSend)
  const ids: string[] = []
  const submit = () =>
    result.current.send(async (id) => {
      ids.push(id)
      if (failure) throw failure
    })

  await act(submit)
  await act(submit)
  expect(ids).toHaveLength(2)
  expect(ids[1] === ids[0]).toBe(isRetry)
})
