/** The messages with which nodes log a write at the level `debug`, each cause before its effects. */
export const WRITE_STEPS = [
  'refused',
  'accepted',
  'sent',
  'stored',
  'ignored as older',
  'confirmed',
  'acknowledged',
  'failed',
  'client left',
] as const;

export type WriteStep = (typeof WRITE_STEPS)[number];
