export default { test: { include: ['*.test.js'], setupFiles: ['./setup.js'], testTimeout: 30_000, hookTimeout: 30_000 } };
