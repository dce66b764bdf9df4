import { expect, test } from 'vitest';
import { discoverCluster } from '../../../../src/cluster/inspect/cluster-ref.ts';
import { Observer } from '../../../../src/extensions/pages/dashboard/observer.ts';
import { DashboardFeed } from '../../../../src/extensions/pages/model/dashboard-feed.ts';
import type { ClusterLine } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { RealCluster, TOKEN } from '../../../support/real-node.ts';

test('the dashboard names an unreachable leader that a follower reports', async () => {
  const closed = await freePorts(2);
  const environment = { PUBLIC_URLS: `n1=http://127.0.0.1:${closed},n2=http://127.0.0.1:${closed + 1}` };
  await using cluster = await RealCluster.start({ followers: 1, environment });
  const remote = await discoverCluster({ url: cluster.follower().url, token: TOKEN, nodeUrls: new Map() });
  let shown: ClusterLine['cluster'] = null;
  const observer = new Observer({
    find: () => remote,
    feed: new DashboardFeed(),
    rate: () => 0,
    lostIn: () => null,
    onLines: (lines) => {
      shown = lines.findLast((line) => line.kind === 'cluster')?.cluster ?? shown;
    },
  });
  await expect.poll(() => observer.refresh().then(() => shown)).toMatchObject({ leader: null, reportedLeader: 'n1' });
});
