/** Stands for all SEP sesam servers, also later ones. */
export const allServers = '*'

/** The form fields of a new HTTPS certificate. */
export interface CertificateDraft {
  nodes: string[]
  port: 'rest' | 'data'
  from: 'issue' | 'import'
  hosts: string
  certificate: string
  key: string
  ca: string
}

/** Converts the form fields to a request. */
export function certificateBody({ nodes, port, from, hosts, certificate, key, ca }: CertificateDraft) {
  const [node = '', ...more] = nodes
  const target = { node, ...(more.length > 0 && { more_nodes: more }), ...(port === 'data' && { port }) }
  if (from === 'import') return { ...target, certificate, key, ...(port === 'data' && ca.trim() !== '' && { ca }) }
  const names = hosts.split(/[\s,]+/).filter((host) => host !== '')
  return { ...target, ...(names.length > 0 && { hosts: names }) }
}
