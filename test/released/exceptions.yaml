# The intended differences between today's build and the releases. README.md says when an entry is allowed.
#
# steps  FILE CASE: STEP, as the replay prints it; or FILE CASE: COMMENT, with the comment above the case
# facts  what these releases showed in these steps, and today's build does not; * stands for any text
# today  a fact that today's build must show instead. Give it unless a later release has today's result

- kind: releases disagree
  reason: A sweep undoes the actions of `during` before its next row. Earlier releases left them in force.
  differences:
    - releases: e8ae87c..508242e
      steps:
        - 'quick/runs 4030f385: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *
    - releases: 43dcb5b..508242e
      steps:
        - 'quick/scenario-files 85f50b26: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *

- kind: releases disagree
  reason: Steps were inserted into these included scenarios.
  differences:
    - releases: e8ae87c..108c129
      steps:
        - 'quick/included-scenarios e690c5b9: included-scenario anomalies'
      facts:
        - steps.1 has put
        - steps.1 has the name second-version
        - steps.10 has parity
        - steps.2 has get
        - steps.2 has the name read-your-writes
        - steps.3 has the name fast-follower
        - steps.4 has the name monotonic-reads
        - steps.5 has put
        - steps.6 has network
        - steps.7 has put
        - steps.8 has get
        - steps.8 has the name reply-arrived
        - steps.9 has get
        - steps.9 has the name consistent-prefix
    - releases: 73e7965..508242e
      steps:
        - 'quick/included-scenarios 1e61526c: included-scenario failover'
      facts:
        - steps.1 has during
        - steps.1 has load
        - steps.1 has sweep
        - steps.1 has the name and-follower
    - releases: e8ae87c..b4417dc
      steps:
        - 'quick/included-scenarios 7c3011f8: included-scenario split-brain'
      facts:
        - steps.2 has promote
        - steps.3 has put
        - steps.3 has the name old-leader
        - steps.4 has the name old-leader-quorum-0
    - releases: 73e7965..508242e
      steps:
        - 'quick/included-scenarios 5fcf0dba: kvctl run failover --dry-run --set steps.1.load.rate=50 -o json'
      facts:
        - exit 0

- kind: releases disagree
  reason: Columns were inserted into these CSV outputs. Columns are now only appended.
  differences:
    - releases: 86ef929..e8ae87c
      steps:
        - 'quick/commands 4d672dae: kvctl status -o csv'
      facts:
        - stdout begins with *
    - releases: 9ffc147..86ef929
      steps:
        - 'quick/included-scenarios fd3a3a91: kvctl scenarios -o csv'
      facts:
        - stdout begins with *
    - releases: 9ffc147..73e7965
      steps:
        - 'quick/runs db3d98c4: kvctl bench -n 4711 --followers 1 --quorums 0-1 --delay 20 --writes 10 --port $PORT --wait-timeout 120s -o json'
      facts:
        - runs/TIME-bench/summary.csv begins with *
    - releases: '73e7965'
      steps:
        - 'long/runs b8bf8e6c: kvctl bench --followers 1 --quorums 1 --delay 20 --rate 20 --duration 1s --read-share 0.5 --runs 2 --out run --port $PORT --wait-timeout 120s -o csv'
      facts:
        - run/1/summary.csv begins with *
        - run/2/summary.csv begins with *

- kind: releases disagree
  reason: The fault slow-disk changed the schedules of the default faults. A seed now keeps its schedule.
  differences:
    - releases: 9ffc147..73e7965
      steps:
        - 'quick/plans 5e6b559d: kvctl chaos --dry-run --for 240s --seed 5 -o json'
        - 'quick/plans fc227266: kvctl chaos --dry-run --seed 5 -o json'
        - 'quick/plans 05e202c2: kvctl chaos --dry-run --for 60s --seed 5 -o json'
        - 'quick/plans 933171a5: kvctl chaos --dry-run --for 20s --seed 5 -o json'
        - 'quick/plans 6f343a12: kvctl chaos --dry-run --for 20s --seed 42 -o json'
        - 'quick/plans 5d06a556: kvctl chaos --dry-run --for 300s --seed 5 -o json'
        - 'quick/plans 510af7d0: kvctl chaos --dry-run --for 60s --seed 1 --followers 2 --quorum 1 -o json'
      facts:
        - schedule = *
    - releases: '73e7965'
      steps:
        - 'quick/plans 6711e700: kvctl chaos --dry-run --for 60s --failover 1s --seed 5 -o json'
      facts:
        - schedule = *

- kind: releases disagree
  reason: An object of keys and values is imported even if it resembles the error of a failed download.
  differences:
    - releases: e8ae87c..43dcb5b
      steps:
        - 'quick/import 3e6ecc7f: guard STDIN=''{"message":"Not Found"}'' kvctl put --from - -o json'
      facts:
        - exit 2

- kind: releases disagree
  reason: U+FFFD in an argument is refused, because it stands for bytes that were lost in another encoding.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/commands 6731baf3: kvctl put a "Gr\ufffd\ufffde" -o json'
      facts:
        - exit 0

- kind: releases disagree
  reason: One release stored a wrapped list of records as a plain object. The earlier ones imported its records.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/import 45149a83: STDIN=''{"items":[]}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["items",[]]]
      today: stored = []
    - releases: eb9cb45
      steps:
        - 'quick/import 72479fd7: STDIN=''{"items":[{"key":"a","value":1}],"theme":"dark"}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["items",[{"key":"a","value":1}]],["theme","dark"]]
      today: stored = [["a",1]]
    - releases: eb9cb45
      steps:
        - 'quick/import 526578dc: STDIN=''{"header":{"revision":3}}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["header",{"revision":3}]]
      today: stored = []
    - releases: eb9cb45
      steps:
        - 'quick/import a33d18bc: STDIN=''{"items":[{"key":"a","value":1}],"total":1}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["items",[{"key":"a","value":1}]],["total",1]]
      today: stored = [["a",1]]
    - releases: eb9cb45
      steps:
        - 'quick/import aa89c9b8: STDIN=''{"header":{"revision":3},"kvs":[{"key":"ZA==","value":"MQ=="}]}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["header",{"revision":3}],["kvs",[{"key":"ZA==","value":"MQ=="}]]]
      today: stored = [["d","1"]]
    - releases: eb9cb45
      steps:
        - 'quick/import 498da8ec: STDIN=''{"items":[]}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["items",[]]]
      today: stored = [["items","mine"]]
    - releases: eb9cb45
      steps:
        - 'quick/import be124515: STDIN=''{"items":[],"total":0,"has_more":false}'' kvctl put --from - -o json'
      facts:
        - 'stdout .first_keys[]: string'
        - stored = [["has_more",false],["items",[]],["total",0]]
      today: stored = []

- kind: releases disagree
  reason: One release required reliable means in the scenario failover, which expects no latency.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/runs c5e70fa0: A delay of 1 ms makes the mean unreliable, but this scenario expects no latency.'
      facts:
        - exit 5
      today: exit 0

- kind: releases disagree
  reason: A load with only a duration lasts that long. The first releases ended it after 100 writes.
  differences:
    - releases: 9ffc147..86ef929
      steps:
        - 'quick/scenario-files 02d72c2c: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files cb1de74a: kvctl run my.yaml --dry-run -o json'
      facts:
        - step "load" mentions 100
    - releases: 73e7965..86ef929
      steps:
        - 'quick/scenario-files 207565af: kvctl run my.yaml --dry-run -o json'
      facts:
        - step "load" mentions 100

- kind: releases disagree
  reason: A scenario that begins with a sweep of clusters starts with the first of them, instead of one that it never uses.
  differences:
    - releases: e8ae87c..108c129
      steps:
        - 'quick/included-scenarios 2eccd77c: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios 8fd661fb: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files 77a8b7da: kvctl run my.yaml --dry-run -o json'
      facts:
        - plan .cluster.settings = {}
    - releases: 9ffc147..108c129
      steps:
        - 'quick/scenario-files ba283f90: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files d4a6867a: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files 682207ab: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files ae4f4359: kvctl run my.yaml --dry-run -o json'
      facts:
        - plan .cluster.followers = 5
        - plan .cluster.quorum = 3
    - releases: 9ffc147..108c129
      steps:
        - 'quick/scenario-files d99726d6: kvctl run my.yaml --dry-run -o json'
      facts:
        - plan .cluster.followers = 5
        - plan .cluster.quorum = 3
        - step "network" mentions 0.2
        - steps = *

- kind: releases disagree
  reason: A gateway refused a long prefix, which the releases before and after it accepted.
  differences:
    - releases: de57c11
      steps:
        - 'long/etcd 5cbf927c: kvctl list ‹p*1100› -o json'
        - 'long/mariadb a6fec679: kvctl list ‹p*1100› -o json'
        - 'long/postgres 6ba97a3e: kvctl list ‹p*1100› -o json'
        - 'long/redis a68e054e: kvctl list ‹p*1100› -o json'
      facts:
        - exit 1

- kind: corrected result
  reason: 'A record with `"base64": true` was stored without being decoded.'
  differences:
    - releases: e8ae87c..b4417dc
      steps:
        - 'quick/import ac66142e: STDIN="{\"key\":\"a\",\"value\":\"eA==\",\"base64\":true}\n{\"key\":\"b\",\"value\":\"é\",\"base64\":false}" kvctl put --from - -o json'
      facts:
        - stored = [["a","eA=="],["b","é"]]
    - releases: e8ae87c..b4417dc
      steps:
        - 'quick/import c7628adb: STDIN=''{"key":"t","value":"b25l","base64":true,"expiration_ttl":30}'' kvctl put --from - -o json'
      facts:
        - stored = [["t","b25l"]]
    - releases: e8ae87c..b4417dc
      steps:
        - 'quick/import dadcd986: STDIN=''{"key":"a","value":"a b","base64":true}'' kvctl put --from - -o json'
        - 'quick/import 2d65a55f: STDIN=''{"key":"a","value":"/w==","base64":true}'' kvctl put --from - -o json'
      facts:
        - exit 0

- kind: corrected result
  reason: A plain object was mistaken for an empty export, so the import succeeded without storing it.
  differences:
    - releases: 108c129..508242e
      steps:
        - 'quick/import 81fbae5f: STDIN=''{"digest":"daily","count":0,"theme":"dark"}'' kvctl put --from - -o json'
        - 'quick/import 1e4ec0b6: STDIN=''{"items":[],"theme":"dark"}'' kvctl put --from - -o json'
      facts:
        - stored = []
    - releases: de57c11..508242e
      steps:
        - 'quick/import 094f60b4: STDIN=''{"header":{"revision":3,"cluster_id":1},"theme":"dark"}'' kvctl put --from - -o json'
        - 'quick/import ea94c0bb: STDIN=''{"header":{"revision":3,"title":"Spec"},"count":5}'' kvctl put --from - -o json'
      facts:
        - stored = []
    - releases: 108c129..508242e
      steps:
        - 'quick/import 0ca1cded: STDIN=''{"key":"a","value":1} {"id":"b","value":2,"items":[]}'' kvctl put --from - -o json'
      facts:
        - exit 0

- kind: corrected result
  reason: An integer that a double cannot hold was stored as another number.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/commands e5733db4: kvctl put id 12345678901234567890 -o json'
        - 'quick/commands 86ed780c: kvctl put a 9007199254740993 -o json'
        - 'quick/commands de756720: kvctl put a ''{"id":12345678901234567890}'' -o json'
        - 'quick/scenario-files 0bdb6b8c: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files 22845b9d: kvctl run my.yaml --dry-run -o json'
      facts:
        - exit 0
    - releases: 9ffc147
      steps:
        - 'quick/http 5e90ad96: PUT n1 /kv/a'
      facts:
        - status 200

- kind: corrected result
  reason: Invalid input exited with 1, like a failure of kvctl or of the cluster.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/commands 399903da: kvctl put a 1e400 -o json'
      facts:
        - exit 1
    - releases: 108c129
      steps:
        - 'quick/histories 568a9a33: kvctl check-history history -o json'
      facts:
        - exit 1

- kind: corrected result
  reason: A load of 0 s was accepted, although it sends nothing.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/scenario-files ecb021c8: kvctl run my.yaml --dry-run -o json'
      facts:
        - exit 0

- kind: corrected result
  reason: A plan counted on followers that an earlier step had stopped.
  differences:
    - releases: 9ffc147..7dde95c
      steps:
        - 'quick/included-scenarios 8e62c7bd: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios 105b2ebb: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios 4b279c69: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios 153d7c29: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios 024ed0c0: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files 6337e83e: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files f276da99: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *
    - releases: e8ae87c..7dde95c
      steps:
        - 'quick/included-scenarios 61d8ad2d: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *
    - releases: de57c11..7dde95c
      steps:
        - 'quick/included-scenarios 4d88620b: kvctl run my.yaml --dry-run -o json'
        - 'quick/included-scenarios d97e5f1d: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *
    - releases: 7dde95c
      steps:
        - 'quick/scenario-files 1915b2ea: kvctl run my.yaml --dry-run -o json'
      facts:
        - latencies = *
    - releases: 73e7965..7dde95c
      steps:
        - 'quick/scenario-files 207565af: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files 16074b49: kvctl run my.yaml --dry-run -o json'
        - 'quick/scenario-files bf96f509: The paths and values of --set.'
      facts:
        - latencies = *

- kind: corrected result
  reason: A forecast with --zones counted a standby in the primary's zone.
  differences:
    - releases: b4417dc
      steps:
        - 'quick/plans d811f667: kvctl bench --dry-run --engine postgres --delay n2=0.4,n3=5,n4=5 --zones n1=a,n2=a,n3=b,n4=b -o json'
      facts:
        - 'stdout .answer.quorums[].waits_for: string'

- kind: corrected result
  reason: Times in nanoseconds were rounded, which hid a stale read.
  differences:
    - releases: 9ffc147..b4417dc
      steps:
        - 'quick/histories 35bb1341: kvctl check-history history -o json'
        - 'quick/histories bc97c701: kvctl check-history history -o json'
      facts:
        - exit 0

- kind: corrected result
  reason: The page of --html replaced the history that it was made from.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/histories eb1f73b7: kvctl check-history history --html history -o json'
      facts:
        - exit 3

- kind: corrected result
  reason: A limit of compare was undecided in a marked row, even if the whole range from floor to measurement broke it or met it.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/compare-limits 5c75fcf0: kvctl compare short base --fail-on "mean>10%"'
        - 'quick/compare-limits 5c75fcf0: kvctl compare base large --fail-on "mean>10%"'
      facts:
        - exit 0
      today: exit 99
    - releases: eb9cb45
      steps:
        - 'quick/compare-limits 5c75fcf0: kvctl compare base short --expect "mean<10%"'
      facts:
        - exit 99
      today: exit 0
    - releases: 108c129..eb9cb45
      steps:
        - 'quick/saved-runs bd121056: kvctl compare before after --expect "mean<90%" --expect "p95<200ms" -o json'
      facts:
        - stdout .limits[2].verdict = "undecided"
        - stdout .limits[3].verdict = "undecided"

- kind: corrected result
  reason: An interrupted run met a limit of compare.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/compare-limits c6485678: kvctl compare base interrupted --expect "mean<10%"'
        - 'quick/compare-limits c6485678: kvctl compare interrupted base --fail-on "mean>10%"'
      facts:
        - exit 0
      today: exit 5

- kind: corrected result
  reason: compare took the folder of --runs for a damaged run.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/compare-limits 5fc1f533: kvctl compare series series'
      facts:
        - exit 1
      today: exit 0

- kind: corrected result
  reason: A comparison gave a verdict on unreliable latencies.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/saved-runs 8daa0121: kvctl compare run run -o json'
        - 'quick/saved-runs bd121056: kvctl compare before after --min-change 5 -o json'
      facts:
        - stdout .changes[0].verdict = "same"
        - stdout .changes[1].verdict = "same"
        - stdout .changes[2].verdict = "same"
        - stdout .changes[5].verdict = "same"
        - stdout .changes[6].verdict = "same"
        - stdout .changes[7].verdict = "same"
    - releases: 9ffc147
      steps:
        - 'quick/saved-runs bd121056: kvctl compare before after --fail-on "mean{quorum=1}>20ms" -o json'
      facts:
        - stdout .changes[0].verdict = "same"
        - stdout .changes[1].verdict = "same"
        - stdout .changes[2].verdict = "same"
        - stdout .changes[5].verdict = "same"
        - stdout .changes[6].verdict = "same"
        - stdout .changes[7].verdict = "same"
        - stdout .limits[0].verdict = "ok"
    - releases: 9ffc147
      steps:
        - 'quick/saved-runs bd121056: kvctl compare before after --fail-on "mean>90%" --fail-on "p(95){quorum=1}>7%" -o json'
      facts:
        - stdout .changes[0].verdict = "same"
        - stdout .changes[1].verdict = "same"
        - stdout .changes[2].verdict = "same"
        - stdout .changes[5].verdict = "same"
        - stdout .changes[6].verdict = "same"
        - stdout .changes[7].verdict = "same"
        - stdout .limits[0].verdict = "ok"
        - stdout .limits[1].verdict = "ok"
        - stdout .limits[2].verdict = "ok"

- kind: corrected result
  reason: Pipelined requests overtook each other.
  differences:
    - releases: 9ffc147..e8ae87c
      steps:
        - 'quick/http fa66d10a: send 3'
      facts:
        - status 200, 200, 404
    - releases: 73e7965..e8ae87c
      steps:
        - 'quick/http 8bddbc8e: send 4'
      facts:
        - body .existed = false
        - stored = [["greeting","hello"],["raw",3]]

- kind: releases disagree
  reason: Only the first release refused a body with a byte order mark.
  differences:
    - releases: 9ffc147
      steps:
        - 'quick/http 8bddbc8e: send 4'
      facts:
        - status 400, 400, 200, 404

- kind: corrected result
  reason: The user's own threshold was blamed on the machine.
  differences:
    - releases: de57c11
      steps:
        - 'quick/runs 0d3b19f9: A threshold of the user fails on any machine.'
      facts:
        - exit 5

- kind: corrected result
  reason: The primary of PostgreSQL can show a commit that no standby has.
  differences:
    - releases: 108c129
      steps:
        - 'long/postgres 6044283e: GET n1 /kv/v'
        - 'long/postgres 44138449: GET n1 /kv/v'
        - 'long/postgres 6210859c: GET n1 /kv/v'
        - 'long/postgres 25055cd8: GET n1 /kv/v'
        - 'long/postgres 9ec53686: GET n1 /kv/a'
        - 'long/postgres 9352315c: GET n1 /kv/a%2fb'
        - 'long/postgres 38aca1e2: GET n1 /kv/a?read=committed'
        - 'long/postgres 9f71017b: GET n1 /kv/a?read=local'
        - 'long/postgres 57a7bcda: GET n1 /kv/a?timeout_ms=05000'
      facts:
        - body .committed = true
        - 'body .committed: boolean'
    - releases: 108c129
      steps:
        - 'long/postgres bd04486a: kvctl get c -o json'
      facts:
        - stdout .committed = true
        - 'stdout .committed: boolean'

- kind: corrected result
  reason: Any local user could read an application's Redis keys without the token.
  differences:
    - releases: 108c129
      steps:
        - 'long/redis 8729121c: GET n1 /kv/theirs'
      facts:
        - status 200

- kind: corrected result
  reason: A gateway took these words for their opposites.
  differences:
    - releases: 108c129
      steps:
        - 'long/etcd 718fffc8: GET n1 /dump?rows=no'
        - 'long/mariadb 3e89189e: GET n1 /dump?rows=no'
        - 'long/postgres 4c125306: GET n1 /dump?rows=no'
        - 'long/redis c1725ee0: GET n1 /dump?rows=no'
      facts:
        - 'body [].key: string'
        - 'body [].value: number'
        - 'body [].version: string'
        - body entries = [["a+b",3],["a/b",2]]
    - releases: 108c129
      steps:
        - 'long/mariadb 3e89189e: GET n1 /dump?tombstones=yes'
        - 'long/postgres 4c125306: GET n1 /dump?tombstones=yes'
        - 'long/redis c1725ee0: GET n1 /dump?tombstones=yes'
      facts:
        - body has deleted keys = false

- kind: releases disagree
  reason: The interval of compare covers the overhead of an unreliable row. Earlier releases covered only chance.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/compare-limits d36521df: kvctl compare base large -o json'
      facts:
        - figures .changes[].ci95_low = *
        - stdout .changes[*].verdict = "inconclusive"
    - releases: 9ffc147..eb9cb45
      steps:
        - 'quick/saved-runs 8daa0121: kvctl compare run run -o json'
        - 'quick/saved-runs bd121056: kvctl compare before after -o csv'
        - 'quick/saved-runs bd121056: kvctl compare before after --fail-on "mean{quorum=1}>20ms" -o json'
        - 'quick/saved-runs bd121056: kvctl compare before after --fail-on "mean>90%" --fail-on "p(95){quorum=1}>7%" -o json'
        - 'quick/saved-runs bd121056: kvctl compare before after --min-change 5 -o json'
      facts:
        - figures .changes[].ci95_high = *
        - figures .changes[].ci95_low = *
        - figures [].ci95_high = *
        - figures [].ci95_low = *
    - releases: 43dcb5b..eb9cb45
      steps:
        - 'quick/saved-runs 1fbfa1a7: kvctl compare 20251121T014501Z-bench latest -o json'
      facts:
        - figures .changes[].ci95_high = *
        - figures .changes[].ci95_low = *
    - releases: 108c129..eb9cb45
      steps:
        - 'quick/saved-runs bd121056: kvctl compare before after --expect "p(95) < 10%" -o json'
        - 'quick/saved-runs bd121056: kvctl compare before after --expect "mean<90%" --expect "p95<200ms" -o json'
      facts:
        - figures .changes[].ci95_high = *
        - figures .changes[].ci95_low = *

- kind: releases disagree
  reason: The increase over the previous quorum is the measured one. One release computed it from the delays alone.
  differences:
    - releases: 86ef929
      steps:
        - 'quick/saved-runs 8daa0121: kvctl report run -o json'
        - 'quick/saved-runs 68719507: kvctl report run -o json'
      facts:
        - figures .answer.quorums[].more.ms = *
        - figures .sweeps[].answer.quorums[].more.ms = *

- kind: releases disagree
  reason: A phase of an older run begins when its action was due. One release began it when the action had finished.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/saved-runs 68719507: kvctl report run -o json'
      facts:
        - figures .timelines[].phases[].from_ms = *
        - figures .timelines[].phases[].mean_ms = *
        - figures .timelines[].phases[].p95_ms = *
        - figures .timelines[].phases[].writes = *

- kind: releases disagree
  reason: Earlier releases found the run "latest" only through a link, which a copied directory lacks.
  differences:
    - releases: 9ffc147..7dde95c
      steps:
        - 'quick/saved-runs 1fbfa1a7: kvctl report latest --out redrawn -o csv'
        - 'quick/saved-runs 1fbfa1a7: kvctl compare 20251121T014501Z-bench latest -o json'
      facts:
        - exit 1

- kind: corrected result
  reason: Acknowledged writes were lost, but later writes of their keys or a later quorum 0 hid that.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts 22f87683: All nodes lose their data, and later writes use the same keys.'
        - 'long/verdicts 6103407a: Quorum 0 comes after the loss.'
      facts:
        - exit 0
      today: exit 3

- kind: corrected result
  reason: A threshold excused failed writes that it does not limit.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts 3e4e2219: A threshold on the failures of another row.'
        - 'long/verdicts 28f0ce54: Every write fails, beside an unrelated threshold.'
      facts:
        - exit 0
      today: exit 5

- kind: corrected result
  reason: A write was made although its condition was not checked.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/conditions 05e2dbe6: PUT n1 /kv/a if-none-match:*'
        - 'quick/conditions 05a23ae2: PUT n1 /kv/a ''if-match:"9.9"'''
      facts:
        - status 200
      today: status 412
    - releases: eb9cb45
      steps:
        - 'quick/conditions 66220b3c: PUT n1 /kv/a if-match:9.9'
        - 'quick/conditions 134bb101: PUT n1 /kv/b?if_version=none if-match:*'
        - 'quick/conditions cf11efad: PUT n1 /kv/a x-dry-run:true'
        - 'quick/conditions 7a011e36: A PUT with a condition in its body.'
        - 'quick/conditions c5758b74: A PUT with a nested dry run in its body.'
        - 'quick/conditions 81a7e0b9: A DELETE with a condition in its body.'
        - 'quick/conditions 364b405a: A DELETE with a nested condition in its body.'
        - 'quick/conditions e68f601f: DELETE n1 /kv/a content-type:application/x-www-form-urlencoded'
        - 'quick/conditions aad71bcf: The body is {"if_version":"9.9"}.'
        - 'quick/lab-conditions 46ad2ac3: PUT n1 /kv/a if-match:*'
        - 'long/gateway-conditions 793c16d1: PUT n1 /kv/a if-none-match:*'
      facts:
        - status 200
      today: refused with status 400

- kind: corrected result
  reason: A request for a dry run promoted the node.
  differences:
    - releases: eb9cb45
      steps:
        - 'quick/dry-promotions 5c995a00: POST n2 /admin/promote?dry_run=true token'
        - 'quick/dry-promotions 7e0084fe: POST n2 /admin/promote token'
      facts:
        - status 200
      today: refused with status 400
    - releases: eb9cb45
      steps:
        - 'quick/dry-promotions 2cd5051b: GET n2 /admin/quorum token'
        - 'quick/dry-promotions 5c995a00: GET n2 /admin/quorum token'
        - 'quick/dry-promotions 7e0084fe: GET n2 /admin/quorum token'
      facts:
        - status 200
      today: status 403

- kind: corrected result
  reason: A hold that was refused stopped the replication.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/gateway-conditions 32b360c5: PUT n1 /kv/a?quorum=1&timeout_ms=10000'
      facts:
        - status 503
      today: status 200

- kind: corrected result
  reason: Failed reads, the requests of stale-reads, dropped requests and a missing kind of fault were not counted.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts 0d75430b: Only reads fail.'
        - 'long/verdicts 99b7eeba: Every write of stale-reads fails.'
        - 'long/verdicts 59b1deb0: Requests are dropped.'
        - 'long/verdicts 4cbee63e: The schedule has no room for all kinds.'
      facts:
        - exit 0
      today: exit 5

- kind: corrected result
  reason: A threshold on the replicas was met although no follower could be compared.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts 934936f1: No follower can be compared.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: A run failed although it was within its limits on failures and losses.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts 96419f71: A threshold on the acknowledged writes.'
      facts:
        - exit 5
      today: exit 0
    - releases: eb9cb45
      steps:
        - 'long/verdicts 4b064d43: A limit allows the failures.'
      facts:
        - exit 1
      today: exit 0
    - releases: eb9cb45
      steps:
        - 'long/verdicts f132f082: A healthy run.'
      facts:
        - exit 99
      today: exit 0

- kind: corrected result
  reason: A row in which every write failed met a threshold on the reliability of its mean.
  differences:
    - releases: eb9cb45
      steps:
        - 'long/verdicts cac162d5: A row in which every write failed has no reliable mean.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: The entity tag of a key that an application wrote to Redis stayed the same when its value changed.
  differences:
    - releases: 5cd5ba0
      steps:
        - 'long/redis 8729121c: GET n1 /kv/theirs token'
      facts:
        - header etag
      today: header cache-control

- kind: corrected result
  reason: A request that asked for a dry run was carried out.
  differences:
    - releases: ce82732
      steps:
        - 'quick/dry-run-names f1af2ee4: guard PUT n1 /kv/a'
        - 'quick/dry-run-names d545d710: guard PUT n1 /kv/a x-dry-run-mode:true'
        - 'quick/dry-run-names d62f471c: guard POST n2 /admin/promote?options.dry_run=true token'
      facts:
        - status 200
      today: status 400

- kind: releases disagree
  reason: A page on loopback may call /catch-up without the token.
  differences:
    - releases: ce82732
      steps:
        - 'long/local-pages 131bc1e7: POST n1 /catch-up?timeout_ms=60000 origin:http://localhost:3000'
      facts:
        - status 401
      today: status 200

- kind: releases disagree
  reason: A user's limit on the number of writes of lab-4 applies only to its first sweep.
  differences:
    - releases: ce82732
      steps:
        - 'long/own-thresholds 342affa8: A limit on the number of writes of lab-4.'
      facts:
        - exit 99
      today: exit 0

- kind: corrected result
  reason: After a change of the leader, a limit on the replication time was judged on the writes of the last leader alone.
  differences:
    - releases: 5cd5ba0
      steps:
        - 'long/own-thresholds 85d9a367: A limit on the replication time of a load with two leaders.'
      facts:
        - exit 0

- kind: corrected result
  reason: A load that planned no write was called unreliable for making none.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag edda0575: A load of reads alone.'
      facts:
        - exit 5
      today: exit 0

- kind: corrected result
  reason: A write that had survived a change of the leader made no read stale.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag ad024da0: Reads at an empty follower after a safe promotion.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: A read of a deleted value counted as fresh.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag 17fbbcbd: Reads of a deleted value.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: Reads asked for exactly the keys that an earlier load had written, so too many were stale.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag a509381c: Reads at a follower that lacks few of many keys.'
      facts:
        - exit 99
      today: exit 0

- kind: corrected result
  reason: Reads never fell between two writes, and so missed any lag below the interval of the rate.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag a7d43231: Reads with a delay below the interval of the rate.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: The greatest lag was below the delay, because it fell between two polls.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag 7304f97d: A limit on the lag below the delay.'
      facts:
        - exit 0
      today: exit 99

- kind: corrected result
  reason: A follower that a new leader had never reached had no lag.
  differences:
    - releases: ce82732
      steps:
        - 'long/stale-and-lag a49d521e: The lag of a follower that the new leader never reached.'
      facts:
        - exit 99
      today: exit 0
