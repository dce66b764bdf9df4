/** The values from which advice for a database is computed, and the advice itself. Run folders store them in this form. */
import { z } from 'zod';

const count = z.int().min(0);

const replicaSchema = z.object({
  id: z.string(),
  /** The name by which a setting or an administrator refers to it. Several standbys of PostgreSQL can have the same. */
  name: z.string(),
  /** Absent unless the user gave it. */
  zone: z.string().optional(),
  /**
   * - `streaming`: it receives and applies writes
   * - `delayed`, `not applying`: it receives writes, and applies them late or never
   * - `filtered`: it acknowledges all writes, and applies only those that pass a replication filter
   * - `no standby`: a WAL archive or a logical subscriber, which can acknowledge writes and cannot be promoted
   * - `not connected`: it receives nothing from the primary now, and can acknowledge writes when it returns
   * - `cascading`: it follows another server
   */
  condition: z.enum(['streaming', 'delayed', 'not applying', 'filtered', 'no standby', 'not connected', 'cascading']),
  /** The variable that turns on semi-synchronous replication on this server; absent without that plugin. */
  semi_sync_variable: z.string().optional(),
  /** True for a receiver that has not stored the writes of the run, and so acknowledges nothing now. */
  is_silent: z.boolean().optional(),
});

const settingSchema = z.object({
  /** For how many replicas a commit waits. */
  quorum: count,
  /** The ids of the replicas whose acknowledgements count. All others are asynchronous. */
  replicas: z.array(z.string()).readonly(),
  /** True if a commit waits for the first connected ones of `replicas`, and not for the fastest. */
  is_ordered: z.boolean().optional(),
  /** True if the list has a `*`, so that receivers which connect later count, too. */
  has_wildcard: z.boolean().optional(),
  /** PostgreSQL's `synchronous_commit`. */
  level: z.string().optional(),
  /** True if the setting also turns on the log of a primary that is not persistent. */
  enables_persistence: z.boolean().optional(),
});

export const topologySchema = z.object({
  /** `observed`: read from an existing database. `given`: described by options, so names and plugins are not known. */
  source: z.enum(['observed', 'given']),
  primary: z.object({
    zone: z.string().optional(),
    /** False if it restarts without its last writes, and its replicas copy that state. */
    is_persistent: z.boolean(),
    semi_sync_variable: z.string().optional(),
    /** After this time, a semi-synchronous commit succeeds without its replicas. */
    timeout_ms: z.number().optional(),
    /** It refuses writes while fewer replicas are connected. */
    min_replicas: count.optional(),
    /** Its own name, if its list of standbys has that, so that all servers can have the same list. */
    listed_name: z.string().optional(),
    /** True if it was started without a configuration file. */
    lacks_config_file: z.boolean().optional(),
  }),
  /** A failover manager of which the server has a sign. `owns_setting`: it may override or contradict a changed setting. */
  manager: z.object({ name: z.string(), sign: z.string(), owns_setting: z.boolean() }).optional(),
  replicas: z.array(replicaSchema).readonly(),
  /** What the server is set to; absent if each write has its own quorum, and in a given topology. */
  present: settingSchema.optional(),
  /** The fact that prevents advice, as a clause that follows "because". */
  obstacle: z.string().optional(),
});

export const latencySchema = z.object({
  /** Mean latency of a write; null if it is not known. */
  ms: z.number().nullable(),
  /** Why `ms` is null, as a clause that follows "because". */
  unknown_because: z.string().optional(),
  /** True if commits would run into the timeout of semi-synchronous replication, and then succeed without a replica. */
  times_out: z.boolean().optional(),
});

const evaluationSchema = latencySchema.extend({
  setting: settingSchema,
  /** True if fewer replicas can acknowledge a commit than it waits for. */
  commits_hang: z.boolean(),
  /** True if `ms` is computed from the delays of single replicas, because no commit waited for exactly these. */
  is_estimated: z.boolean(),
  /** How many nodes have a write when it is acknowledged, at least. */
  copies: count,
  /** How many more replicas can be down, whichever they are, while writes get their quorum. */
  may_be_down: count,
  /**
   * How many nodes can fail, including the primary, so that a replica with all acknowledged writes is left. A failover keeps these
   * writes only under the conditions of docs/choose-a-quorum.md, which kvctl does not check. No text repeats this member.
   */
  safe_failover_after: count,
  /** What follows the failure of each zone, beginning with that of the primary; empty without zones. `safe failover` is as conditional. */
  zones: z
    .array(z.object({ name: z.string(), outcome: z.enum(['safe failover', 'no safe failover', 'writes go on', 'writes stop']) }))
    .readonly(),
});

export const adviceSchema = z.object({
  topology: topologySchema,
  /** Null without `topology.present`, and with an obstacle. */
  present: evaluationSchema.nullable(),
  /** By ascending quorum; empty with an obstacle. */
  candidates: z.array(evaluationSchema).readonly(),
  /** The recommended candidate; null with an obstacle, and if a manager owns the setting. For an existing database, only JSON has it. */
  chosen: evaluationSchema.nullable(),
  /** What to enter where, for the chosen candidate; empty if the server has that setting already. */
  lines: z.array(z.object({ place: z.string(), text: z.string() })).readonly(),
});

export type TopologyReplica = z.infer<typeof replicaSchema>;
export type Setting = z.infer<typeof settingSchema>;
export type Topology = z.infer<typeof topologySchema>;
export type Evaluation = z.infer<typeof evaluationSchema>;
export type SettingLatency = z.infer<typeof latencySchema>;
export type Advice = z.infer<typeof adviceSchema>;
export type ConfigLine = Advice['lines'][number];
