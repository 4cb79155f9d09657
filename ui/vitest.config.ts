import react from '@vitejs/plugin-react'
import { defineConfig } from 'vitest/config'

process.env.TZ = 'Europe/Berlin' // not UTC, so that tests notice times that are not converted

export default defineConfig({
  plugins: [react()],
  server: { fs: { allow: ['..'] } }, // for the manual
  test: {
    environment: 'node', // tests of components ask for jsdom themselves,
    include: ['test/**/*.test.{ts,tsx}'],
    setupFiles: ['test/setup.ts'],
    pool: 'vmThreads', // keeps the files apart without loading jsdom again for each
    restoreMocks: true,
    testTimeout: 120_000, // for busy machines
    hookTimeout: 120_000,
  },
})
