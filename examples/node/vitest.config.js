// Without this file, vitest would use the configuration of the repository around the example.
export default { test: { include: ['*.test.js'], testTimeout: 30_000, hookTimeout: 30_000 } };
