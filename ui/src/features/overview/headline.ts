import { count, plural } from '../../text/format'

/** Returns the answer to the question whether all data is safe. */
export function headline(clients: number, wrong: number, safe: number, failed = 0): string {
  const text = protectionText(clients, wrong, safe)
  if (failed === 0 || wrong > 0) return text

  return `${text}, but ${clients === 1 ? 'its last backup' : `the last backup of ${count(failed)}`} has failed`
}

function protectionText(clients: number, wrong: number, safe: number): string {
  if (clients === 0) return 'No clients yet'
  if (wrong > 0) return `${count(wrong)} of ${plural(clients, 'client')} ${wrong === 1 ? 'needs' : 'need'} attention`
  if (safe < clients) return `${count(safe)} of ${plural(clients, 'client')} protected` // the others are new or retired
  return clients === 1 ? 'Your client is protected' : `All ${count(clients)} clients are protected`
}
