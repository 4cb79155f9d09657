// @vitest-environment jsdom
import { screen } from '@testing-library/react'
import { expect, it } from 'vitest'
import type { Node } from '../src/api/types'
import { certificateBody } from '../src/features/certificates/draft'
import { ServerCertificates } from '../src/features/nodes/ServerCertificates'
import { openPage } from './pages'

it('a port is not green if its chain has ended or it cannot be checked', async () => {
  const certificates = [
    { port: 'rest', status: 'in-step', not_after: '2020-01-01T00:00:00Z', ends_first: 'CN=middle' },
    { port: 'data', status: 'unknown', not_after: '2120-01-01T00:00:00Z', reason: 'connection refused' },
  ]
  const node = { id: 'n9', name: 'sesam-1', server: { certificates } } as Node
  await openPage('/nodes', () => <ServerCertificates node={node} />, '/nodes', {})
  for (const text of ['Expired', /CN=middle expires first/, 'Unknown', 'connection refused']) {
    expect(await screen.findByText(text)).toBeVisible()
  }
})

it('the CA is sent only for the data port', () => {
  const draft = { nodes: ['a', 'b'], from: 'import' as const, hosts: '', certificate: 'C', key: 'K', ca: 'A' }
  const body = { node: 'a', more_nodes: ['b'], certificate: 'C', key: 'K' }
  expect(certificateBody({ ...draft, port: 'rest' })).toEqual(body)
  expect(certificateBody({ ...draft, port: 'data' })).toEqual({ ...body, port: 'data', ca: 'A' })
})
